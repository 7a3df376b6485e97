import { describe, expect, it } from 'vitest';
import { SimProcess, VirtualTime } from './virtual-time.js';

function finished(plan: (time: VirtualTime, note: (name: string) => () => void) => void): readonly string[] {
  const time = new VirtualTime();
  const done: string[] = [];
  plan(time, (name) => () => void done.push(name));
  while (time.step());
  return done;
}

describe('events in virtual time', () => {
  it('keep their order if they have the same time, however it was calculated', () => {
    const dueMs = 0.1 + 0.2;
    const order = finished((time, note) => {
      time.scheduleAt(dueMs, null, note('first'));
      time.schedule(0.1, null, () => time.scheduleAt(dueMs, null, note('second')));
    });
    expect(order).toEqual(['first', 'second']);
  });

  it('keep their order while their process is paused, also if it is paused again', () => {
    const order = finished((time, note) => {
      const process = new SimProcess(1);
      process.pauseUntil(10);
      time.schedule(1, process, note('first'));
      time.schedule(5, null, () => {
        process.pauseUntil(6);
        process.pauseUntil(20);
      });
      time.schedule(12, process, note('second'));
      time.schedule(15, null, note('of nobody'));
    });
    expect(order).toEqual(['of nobody', 'first', 'second']);
  });

  it('never happen in a dead process', () => {
    const order = finished((time, note) => {
      const process = new SimProcess(1);
      time.schedule(1, null, () => (process.isDead = true));
      time.schedule(2, process, note('never'));
    });
    expect(order).toEqual([]);
  });
});
