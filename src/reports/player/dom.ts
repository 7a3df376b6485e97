/// <reference lib="dom" />

export function create(name: string, text = '', kind = ''): HTMLElement {
  return Object.assign(document.createElement(name), { textContent: text, className: kind });
}

/**
 * Creates a button.
 * @param label The name for screen readers. Default: `text`
 */
export function createButton(text: string, onClick: () => void, label = text): HTMLButtonElement {
  const button = Object.assign(document.createElement('button'), { type: 'button', textContent: text });
  if (label !== text) button.setAttribute('aria-label', label);
  button.addEventListener('click', onClick);
  return button;
}
