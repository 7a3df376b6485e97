// A lock without a server, whose answers follow a script. It excludes nobody, so its load is known by arithmetic.
import none from '../dist/strategies/none.js';

const refusal = (why) => Promise.resolve({ kind: 'refused', why, tries: 1 });
/** Each script gets the number of the key, a function that grants the lock, and one that waits. */
const scripts = {
  grants: (key, grant) => grant(),
  slow: (key, grant, sleep) => sleep(40).then(grant),
  // Answers only when the run cancels the request.
  silent: (key, grant, sleep) => sleep(600_000).then(grant),
  // Gives up after 2.5 s, which is longer than the short drain.
  'times-out': (key, grant, sleep) => sleep(2500).then(() => refusal('busy')),
  'busy-on-odd': (key, grant) => (key % 2 === 1 ? refusal('busy') : grant()),
  'down-on-odd': (key, grant) => (key % 2 === 1 ? refusal('unreachable') : grant()),
  'throws-on-odd': (key, grant) => (key % 2 === 1 ? Promise.reject(new Error('scripted')) : grant()),
};

export default {
  ...none,
  name: 'scripted-lock',
  options: {
    script: { kind: 'choice', choices: Object.keys(scripts), default: 'grants', help: 'how the lock answers' },
  },
  async open(client, env, { script }) {
    const session = await none.open(client, env);
    const acquire = (name, request) =>
      scripts[script](
        Number(/\d+$/.exec(name)[0]),
        () => session.acquire(name, request),
        (ms) => env.sleep(ms, request.cancel),
      );
    return { ...session, acquire };
  },
};
