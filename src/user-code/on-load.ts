import { createRequire, Module } from 'node:module';
import { around } from './guard/around.js';

type Patch = (exports: Record<string, { prototype: object } | undefined>) => void;

/** Calls `patch` with the exports of each matching CommonJS file, as soon as it has loaded. */
export function onLoad(file: RegExp, patch: Patch): void {
  around(Module.prototype, 'load', (args, go, module: Module) => {
    go(args);
    if (file.test(String(args[0]))) patch(module.exports as never);
  });
}

/** Like `onLoad`, but also for the files that have loaded already. The user's code can share them with lockbench. */
export function onEachCopy(file: RegExp, patch: Patch): void {
  for (const [path, module] of Object.entries(createRequire(import.meta.url).cache))
    if (file.test(path)) patch(module?.exports as never);
  onLoad(file, patch);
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
