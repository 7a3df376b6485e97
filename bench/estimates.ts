/** Runs commands, and compares the time that each one announces with the time that it takes. */
import { timeCommand, withProject } from './timed-commands.js';

const tolerance = 0.25;
const commands = [
  '--strategy redlock --nodes 5',
  '--strategy redlock --latency 5ms -d 2s',
  '--strategy redlock,redlock@fanout=sequential --latency 20ms -d 2s',
  '--strategy ./lock.mjs --env REDIS_URL -d 2s',
  '--strategy setnx,single,redlock,redlock-fair',
  '--strategy single --keys 1 --contenders 1,4,16 -d 2s',
  '--strategy single --keys 100 --rate 300 -d 20s',
  '--strategy single --keys 1 --clients 256 --hold 5ms -d 2s',
  '--strategy redlock --fault kill:3@1s -d 3s',
  '--strategy failover --fault failover,how=crash',
  'compare --baseline single --candidate single --budget 20s',
];

/** Returns false if a command took over 25 % more or less than it had announced. */
export function checkEstimates(root: string): boolean {
  const check = (command: string, project: string): boolean => {
    const { seconds, stderr } = timeCommand(root, command, project);
    const [, text = 'nothing', least, most = least] =
      /^this takes ((?:about )?(\d+)(?: to (\d+))? ?s)/m.exec(stderr) ?? [];
    const isRight = seconds >= (1 - tolerance) * Number(least) && seconds <= (1 + tolerance) * Number(most);
    console.log(`${isRight ? 'ok  ' : 'MISS'} said ${text}, took ${seconds.toFixed(1)} s: ${command}`);
    return isRight;
  };
  return withProject(root, (project) => commands.map((command) => check(command, project)).every(Boolean));
}
