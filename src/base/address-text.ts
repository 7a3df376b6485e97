/**
 * Returns whether an address has an `@` after its host. That happens if a password contains `/`, `?` or `#` without URL
 * encoding. A URL parser then takes a part of the login for the host, so the address must not be used or printed.
 */
export function hasAtAfterHost(address: string): boolean {
  const afterScheme = address.replace(/^\s*[a-z][a-z\d+.-]*:\/\//i, '');
  const hostEnd = afterScheme.search(/[/?#\\]/);
  return hostEnd >= 0 && afterScheme.includes('@', hostEnd);
}

export const atAfterHostText =
  'the address has an @ after its host, so a part of a password could be taken for the host. ' +
  'In a URL, write @ as %40, # as %23, / as %2F and ? as %3F';
