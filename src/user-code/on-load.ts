import { Module } from 'node:module';
import { around } from './guard/around.js';

/** Calls `patch` with the exports of each matching CommonJS file, as soon as it has loaded. */
export function onLoad(
  file: RegExp,
  patch: (exports: Record<string, { prototype: object } | undefined>) => void,
): void {
  around(Module.prototype, 'load', (args, go, module: Module) => {
    go(args);
    if (file.test(String(args[0]))) patch(module.exports as never);
  });
}

/** Calls `patch` once for each copy of the class `Worker` of BullMQ, whichever of its files exports it. */
export function onBullmqWorker(patch: (prototype: object) => void): void {
  const known = new Set<object>();
  onLoad(/\/node_modules\/bullmq[^/]*\/(?!node_modules\/)/, ({ Worker }) => {
    if (Worker === undefined || known.has(Worker)) return;
    known.add(Worker);
    patch(Worker.prototype);
  });
}
