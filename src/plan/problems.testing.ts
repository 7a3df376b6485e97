import { Problems } from './problems.js';

/** Returns the result of `read`, and the lines of the error that the user would see. */
export function withProblems<T>(read: (problems: Problems) => T): { value: T; problems: string[] } {
  const problems = new Problems();
  const value = read(problems);
  try {
    problems.throwIfAny();
    return { value, problems: [] };
  } catch (error) {
    return { value, problems: (error as Error).message.split('\n') };
  }
}
