import assert from 'node:assert';
import { serverUrl } from '../../backends/registry.js';
import { controlOf, windowIndex } from '../../measure/record/shared.js';
import type { ConnectApp } from '../../measure/worker/connection.js';
import { currentErrors } from '../../measure/worker/error-log.js';
import { randomOf } from '../../measure/worker/worker-context.js';
import { backendsOfApp } from '../../rules/subject.js';
import { ResultSample } from '../load/results.js';
import { CallsSession } from '../load/session.js';

const connectApp: ConnectApp = async (task) => {
  const { plan, strategy, endpoints, index, shared } = task;
  const { file, calls, callsRun: run } = strategy;
  assert(file !== null && calls !== undefined && run !== undefined, 'the application test was not prepared');
  const { window } = controlOf(shared);
  const backends = backendsOfApp(strategy);
  const ownUrls = Object.fromEntries(endpoints.map((one, at) => [backends[at], serverUrl(one, backends[at])]));
  const session = await CallsSession.open({
    app: { file, calls, folder: run.folder, urls: { ...run.urls, ...ownUrls } },
    run,
    keyPrefix: plan.keyPrefix,
    callers: Array.from({ length: plan.contenders }, (_, at) => (plan.contenders - 1 - at) * plan.workers + index),
    random: randomOf(task, 'calls'),
    isEven: plan.load === 'rate',
    ...(plan.comparesApps && { results: new ResultSample(randomOf(task, 'results')) }),
    onErrorReply: (call, message) => currentErrors.log.reply(call, message),
    isMeasured: (ns) => ns >= window[windowIndex.openNs] && ns < window[windowIndex.closeNs],
  });
  return {
    session,
    recorder: null,
    clientOptions: {},
    isFailedCommand: () => true,
    hasJustBroken: () => true,
    meter: () => () => ({ commands: null, roundTrips: null, nodeFailures: [], backlog: session.backlog() }),
    settle: () => Promise.resolve(0),
    close: () => session.close(),
    mix: session,
    tallyCalls: () => session.tally(),
  };
};

export default connectApp;
