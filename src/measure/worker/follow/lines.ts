/** Puts the steps of a request into words. Steps with the same words and the same source line share a line. */
import { decoded, trafficTexts } from '../../../backends/shared/exchange-text.js';
import type { Render } from '../../../base/outside-data.js';
import { generalized, numbered } from '../../../base/placeholders.js';
import { sum } from '../../../base/sum.js';
import type { RequestLine, RequestTimeline } from '../../../contract/index.js';
import { placeIn, placeText } from '../../../user-code/user-code.js';
import { textOf } from '../error-log.js';
import type { FollowedRequest, Step } from './followed-request.js';

/** A shorter gap, as a share of the request's time, is left out. */
const leastGapShare = 0.05;
const longestStatement = 80;

const words = {
  pool: 'waits for a connection of the pool',
  connect: 'connects to the server',
  sleep: 'sleeps',
  job: 'has the lock, and runs its job',
  gap: 'a gap without a command or a sleep',
};

function placeOf(stack: unknown): string | null {
  const place = placeIn(stack);
  return place === null ? null : placeText(place);
}

function commandText({ reply, isSent }: Step, read: NonNullable<Step['read']>, render: Render): string {
  const { backend, commands } = read();
  const texts = trafficTexts(backend, commands, reply, { render, longestStatement });
  const command = isSent === undefined ? texts.command : `${texts.command}, through the pool`;
  return `${command} → ${isSent === false && reply === undefined ? 'never sent' : texts.reply}`;
}

function wordsOf(step: Step, render: Render): string {
  const { kind, reply, error } = step;
  if (kind === 'command') return step.read ? commandText(step, step.read, render) : '';
  if (kind === 'retry') {
    const attempt = error === undefined ? 'returns without the lock' : `throws ${render('error', textOf(error))}`;
    return `lockbench waits to retry, after acquire ${attempt}`;
  }
  return reply?.kind === 'error' ? `${words[kind]} → error: ${render('error', decoded(reply.message))}` : words[kind];
}

function endOf({ isOpen, stage, failure }: FollowedRequest, render: Render): string {
  if (isOpen) return `${stage === 'job' ? 'the job' : stage} has not returned`;
  if (failure !== null) return `${stage} throws ${render('error', textOf(failure.error))}`;
  return stage === 'acquire' ? 'acquire returns without the lock' : 'release returns';
}

/** @param nowNs The end of a request or a step that is still running. */
export function linesOf(
  request: FollowedRequest,
  render: Render,
  nowNs: number,
): Pick<RequestTimeline, 'lines' | 'omitted' | 'lacksPlaces'> {
  const endNs = request.endNs ?? nowNs;
  const msOf = (ns: number): number => (ns - request.startNs) / 1e6;
  const steps = request.stepsSoFar();
  const shown = steps.map((step) => ({ step, text: wordsOf(step, render), place: placeOf(step.stack) }));
  const groups = Map.groupBy(shown, ({ step, text }) =>
    JSON.stringify([generalized(text), step.tookNs === null, step.isInRelease]),
  );
  const lines = [...groups.values()].flatMap((alike) => {
    // A step without a stack joins the first one that has a line.
    const firstPlace = alike.find(({ place }) => place !== null)?.place ?? null;
    return [...Map.groupBy(alike, ({ step, place }) => (step.stack ? place : firstPlace))].flatMap(([place, same]) => {
      const { kind, startNs, tookNs } = same[0].step;
      const ms = sum(same, ({ step }) => step.tookNs ?? endNs - step.startNs) / 1e6;
      if (kind === 'gap' && ms < leastGapShare * msOf(endNs)) return [];
      const text = same.map((one) => one.text).reduce((all, next) => generalized(all, next));
      const count = sum(same, ({ step }) => step.count);
      return { atMs: msOf(startNs), place, text, count, ms, ...(tookNs === null && { isOpen: true as const }) };
    });
  });
  const place = placeOf(request.failure?.error);
  const end: RequestLine = { atMs: msOf(endNs), place, text: endOf(request, render), count: 1, ms: 0 };
  const lacksPlaces = shown.some(({ step }) => step.kind === 'command') && shown.every(({ step }) => !step.stack);
  return {
    lines: numbered([...lines.sort((a, b) => a.atMs - b.atMs), end]),
    omitted: request.omitted,
    ...(lacksPlaces && { lacksPlaces }),
  };
}
