// Correct: checks its lease after the server's answer. Then its thread sometimes stands still, as on an overloaded machine.
// With the option `waits`, it is broken: it waits for something else after its check, and does not check again.
import single from '../dist/strategies/single.js';

export default {
  ...single,
  name: 'pauses-after-check',
  options: { ...single.options, waits: { kind: 'boolean', default: false, help: 'wait instead of standing still' } },
  async open(nodes, env, options) {
    const session = await single.open(nodes, env, options);
    const acquire = session.acquire.bind(session);
    let grants = 0;
    session.acquire = async (key, request) => {
      const outcome = await acquire(key, request);
      if (outcome.kind !== 'granted' || ++grants % 10 !== 0) return outcome;
      if (options.waits) await env.sleep(request.ttlMs, request.cancel);
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, request.ttlMs);
      return outcome;
    };
    return session;
  },
};
