/** Chooses the one request that a benchmark of an adapter shows. */
import type { RequestTimeline } from '../contract/index.js';

const kindsInOrder: readonly RequestTimeline['kind'][] = ['hung', 'failed', 'gave up', 'slowest'];

/** Counts the finished steps of a hung request. The request with the most may hold what the others wait for. */
const progressOf = ({ kind, lines }: RequestTimeline): number =>
  kind === 'hung' ? lines.filter(({ isOpen }) => !isOpen).length : 0;

export function requestToShow(all: readonly RequestTimeline[]): RequestTimeline | undefined {
  const rankOf = ({ kind }: RequestTimeline): number => kindsInOrder.indexOf(kind);
  return all.toSorted((a, b) => rankOf(a) - rankOf(b) || progressOf(b) - progressOf(a) || b.waitMs - a.waitMs).at(0);
}

/** Chooses among the requests of a round's workers, and adds up their counts. */
export function requestOfRound(all: readonly RequestTimeline[]): RequestTimeline | undefined {
  const chosen = requestToShow(all);
  const hungCount = all.reduce((count, one) => count + (one.hungCount ?? 0), 0);
  return chosen && { ...chosen, ...(hungCount > 0 && { hungCount }) };
}
