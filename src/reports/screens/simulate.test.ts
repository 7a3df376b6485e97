import { it } from 'vitest';
import type { Simulation } from '../../contract/index.js';
import { codeHint } from '../shared/lock-findings.js';
import { callsPage } from '../../apps/reports/simulation/calls-page.js';
import { simulationExitCode } from '../simulation/common.js';
import { simulationPage } from '../simulation/page.js';
import { expectScreen, recordOf } from './screens.testing.js';

it.each([
  ['simulate-bug', './our-lock.mjs --env REDIS_URL'],
  ['simulate-several-bugs', './setnx-lock.mjs --env REDIS_URL'],
  ['simulate-warning', './app-lock.mjs --env REDIS_URL'],
  ['simulate-inconclusive', 'single --fault partition'],
  ['simulate-older-result', './our-lock.mjs --env REDIS_URL'],
])('%s', async (name, words) => {
  const simulation = recordOf<Simulation>(name);
  const [command, scorecard] = [`npx lockbench simulate ${words}`, `npx lockbench scorecard ${words}`];
  const hints = codeHint('redis', 'single');
  await expectScreen(name, simulationPage(simulation, simulationExitCode(simulation), command, hints, scorecard));
});

it.each(['simulate-race', 'simulate-application-pass'])('%s', async (name) => {
  const simulation = recordOf<Simulation>(name);
  const command = 'npx lockbench simulate ./bookings.calls.mjs --env DATABASE_URL';
  await expectScreen(name, callsPage(simulation, simulationExitCode(simulation), command));
});
