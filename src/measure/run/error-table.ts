/** Combines the errors of all workers and rounds of one lock, so that each error appears once. */
import { patternOf } from '../../base/message-patterns.js';
import type { ErrorKind, ErrorTable, Topology } from '../../contract/index.js';
import { mergeErrorTables, tooFewServers } from '../record/error-kinds.js';

const isOfCommands = ({ source }: ErrorKind): boolean => source === 'reply' || source === 'no-reply';

/** Returns whether an operation failed with the error that a command got. */
function shows(operation: ErrorKind, command: ErrorKind): boolean {
  if (command.source === 'no-reply') return operation.code === command.code;
  const isSameOperation = command.during === null || command.during === operation.during;
  // PostgreSQL's clients give the message without the prefix that lockbench adds.
  return isSameOperation && patternOf(operation.message).includes(patternOf(command.message).replace(/^ERR /, ''));
}

export function errorTableOf(tables: readonly ErrorTable[], { kind: topology }: Topology): ErrorTable {
  const { kinds: all, otherCount } = mergeErrorTables(tables);
  // In a quorum, one failed operation is not one failed command, so both are shown.
  if (topology === 'quorum') return { kinds: all, otherCount };
  const operations = all.filter((kind) => !isOfCommands(kind) && kind.code !== tooFewServers);
  const commands = all.filter(isOfCommands).map((command) => {
    const shown = operations.filter((operation) => shows(operation, command));
    return { ...command, count: shown.reduce((left, { count }) => left - count, command.count) };
  });
  // With one server, "too few servers" only repeats a failed command. It stays if no such command was counted.
  const unexplained = commands.length === 0 ? all.filter(({ code }) => code === tooFewServers) : [];
  const kinds = [...operations, ...unexplained, ...commands.filter(({ count }) => count > 0)];
  return { kinds: kinds.sort((a, b) => b.count - a.count), otherCount };
}
