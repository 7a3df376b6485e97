/**
 * Returns the message of an error. If a host has several addresses, as `localhost` often does, a failed connection has
 * no message of its own, but one error for each address.
 */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '') return error.message;
  const { errors = [] } = error as Partial<AggregateError>;
  return errors.map(errorText).join(', ') || error.name;
}
