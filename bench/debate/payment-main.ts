/** The child process that simulates the payments of one lock. A simulation replaces the clocks of its process. */
import { seededRandom } from '../../src/base/random.js';
import type { StrategyPlan } from '../../src/contract/index.js';
import { answerRequests } from '../../src/user-code/child-process.js';
import { moduleOfDesign } from '../../src/verify/virtual-time/design-module.js';
import { TestCaseRunner } from '../../src/verify/virtual-time/runner.js';
import { ServerLink } from '../../src/verify/virtual-time/server-link.js';
import type { VirtualServer } from '../../src/verify/virtual-time/virtual-servers.js';
import { SimProcess } from '../../src/verify/virtual-time/virtual-time.js';
import { virtualUrls } from '../../src/verify/virtual-time/world.js';
import type { PaymentChoice, PaymentStory } from './payment-choice.js';
import { Payment } from './payment.js';

export interface PaymentRequest {
  readonly kind: 'pay';
  readonly strategy: StrategyPlan;
  readonly servers: readonly VirtualServer[];
  readonly choices: readonly PaymentChoice[];
}

export interface PaymentAnswer {
  readonly kind: 'paid';
  /** One for each choice of the request. */
  readonly stories: readonly PaymentStory[];
}

async function pay(runner: TestCaseRunner, strategy: StrategyPlan, choice: PaymentChoice): Promise<PaymentStory> {
  const { world, facts } = runner.costSetup;
  const hasReplicas = world.servers.length > facts.servers;
  world.reset(seededRandom(0, 'story'));
  const { time, servers } = world;
  if (hasReplicas) servers[0].replicas = servers.length - 1;
  const module = await moduleOfDesign(strategy);
  const payment = new Payment({
    choice,
    time,
    servers,
    hasReplicas,
    processes: [new SimProcess(1), new SimProcess(2)],
    lockKey: facts.keys[0] ?? null,
    random: () => world.random(),
    open: () => module({ urls: virtualUrls(servers.length) }),
  });
  payment.begin();
  await world.run(() => payment.isOver);
  await world.end();
  return { paid: payment.paid, hasRefusal: payment.hasRefusal, scene: payment.scene.scene() };
}

answerRequests(async ({ strategy, servers, choices }: PaymentRequest): Promise<PaymentAnswer> => {
  const links = await Promise.all(servers.map((server) => ServerLink.open(server)));
  const runner = new TestCaseRunner({ strategy, strict: {}, servers: links, load: () => moduleOfDesign(strategy) });
  await runner.prepare(null);
  const stories: PaymentStory[] = [];
  for (const choice of choices) stories.push(await pay(runner, strategy, choice));
  return { kind: 'paid', stories };
});
