/// <reference lib="dom" />

export function create(name: string, text = '', kind = ''): HTMLElement {
  return Object.assign(document.createElement(name), { textContent: text, className: kind });
}

/** `label`: what screen readers say. Default: the text */
export function createButton(text: string, onClick: () => void, label = text): HTMLButtonElement {
  const button = Object.assign(document.createElement('button'), { type: 'button', textContent: text });
  if (label !== text) button.setAttribute('aria-label', label);
  button.addEventListener('click', onClick);
  return button;
}
