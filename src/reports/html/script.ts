/**
 * JavaScript code of the HTML report. It makes tables sortable, adds a filter to long tables, and keeps the focus in an open popup. If the browser does
 * not run scripts, the page still shows all data.
 */
export const script = `
for (const table of document.querySelectorAll('table.sortable')) {
  const heads = [...table.tHead.rows].at(-1).cells;
  [...heads].forEach((head, column) => {
    const button = document.createElement('button');
    button.append(...head.childNodes);
    head.append(button);
    button.addEventListener('click', () => {
      const order = head.ariaSort === 'ascending' ? 'descending' : 'ascending';
      for (const other of heads) other.removeAttribute('aria-sort');
      head.setAttribute('aria-sort', order);
      const sign = order === 'ascending' ? 1 : -1;
      const keyOf = (row) => {
        const { dataset, textContent } = row.cells[column].querySelector('button.cell') ?? row.cells[column];
        return dataset.value === undefined ? textContent.trim() : Number(dataset.value);
      };
      // Cells without a number come last in both directions.
      const compare = (a, b) =>
        typeof a !== typeof b ? (typeof a === 'number' ? -1 : 1) : sign * (typeof a === 'number' ? a - b : a.localeCompare(b, 'en', { numeric: true }));
      for (const body of table.tBodies)
        body.append(...[...body.querySelectorAll('tr:not(.heading)')].sort((a, b) => compare(keyOf(a), keyOf(b))));
    });
  });
}
for (const input of document.querySelectorAll('input[type=search]')) {
  const rows = [...input.closest('.card').querySelectorAll('tbody tr:not(.heading)')];
  input.hidden = false;
  input.addEventListener('input', () => {
    const words = input.value.toLowerCase().split(' ');
    const textOf = (row) => row.textContent + (row.parentNode.querySelector('.heading')?.textContent ?? '');
    for (const row of rows) row.hidden = !words.every((word) => textOf(row).toLowerCase().includes(word));
    for (const heading of input.closest('.card').querySelectorAll('.heading'))
      heading.hidden = heading.parentNode.querySelector('tr:not(.heading, [hidden])') === null;
    input.nextElementSibling.textContent = rows.every((row) => row.hidden) ? 'No row matches this filter.' : '';
  });
}
for (const popup of document.querySelectorAll('[popover]'))
  popup.addEventListener('keydown', (event) => event.key === 'Tab' && event.preventDefault());
`;
