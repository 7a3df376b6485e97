/** Runs first in each Node program and in each thread that an app starts, and guards it. */
import { writeSync } from 'node:fs';
import { basename } from 'node:path';
import { getEnvironmentData, isMainThread } from 'node:worker_threads';
import { LockbenchError } from '../../contract/errors.js';
import { announce, reportRefusal } from './guard-folder.js';
import { guardVariable, inheritedSettings, withOrigin, type GuardSettings } from './guard-rules.js';
import { OwnNetwork } from './own-network.js';

const ofThread = getEnvironmentData(guardVariable) as GuardSettings | undefined;
const settings = ofThread ?? inheritedSettings();
const isOfProgram = ofThread === undefined || ofThread.isOfProgram === true;
const mayConnect = isOfProgram || settings.isOfLock === true;
const program = `the program ${basename(process.argv[1] ?? 'node')}`;

function refuse(error: LockbenchError): void {
  reportRefusal(settings.folder, error);
  if (!isOfProgram) return;
  writeSync(2, `lockbench: ${error.message}\n`);
  process.kill(process.pid, 'SIGKILL');
}

new OwnNetwork({
  ...settings,
  subject: isOfProgram ? withOrigin(isMainThread ? program : 'a program', settings) : 'a thread of the app',
  isOfProgram,
  refuse,
  onServer(_, address) {
    if (!mayConnect)
      refuse(
        new LockbenchError(
          'OTHER_SERVER',
          `a thread of the app tried to connect to ${address}, and lockbench cannot control threads. Nothing was sent there`,
          'Send the requests from the main thread.',
        ),
      );
    return mayConnect;
  },
  // Tools look for updates and send telemetry, but also work offline.
  ...(mayConnect && {
    onWebRequest: (address: string) =>
      announce(
        settings.folder,
        `${isOfProgram ? program : 'a thread'} was blocked from connecting to ${address}, which lockbench has not started`,
      ),
  }),
});
