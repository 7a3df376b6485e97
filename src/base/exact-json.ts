/** Like `JSON.parse`, but a number stays a text if a double would lose some of its digits. */
export function parseExactJson(text: string): unknown {
  if (!/[\d.]{16}/.test(text)) return JSON.parse(text);
  const exact = text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => {
    if (!/^-?[\d.]{16,}$/.test(token)) return token;
    const digits = token.includes('.') ? token.replace(/\.?0*$/, '') : token;
    return digits.length < 16 || String(Number(digits)) === digits ? digits : `"${digits}"`;
  });
  return JSON.parse(exact);
}
