/**
 * Registers hooks for `import`. Node.js 26 deprecates `module.register`, whose hooks are asynchronous and run in another
 * thread. Its successor `module.registerHooks` is synchronous, and is missing or has bugs in many earlier versions. So
 * each hook is written once, as a generator that yields where it would await, and works with both.
 */
import Module, {
  type LoadFnOutput,
  type LoadHookContext,
  type ResolveFnOutput,
  type ResolveHookContext,
} from 'node:module';

/** The body of a hook. `yield next(...)` gives the result of the next hook, or throws its error. */
export type Steps<Result> = Generator<Result | Promise<Result>, Result, Result>;
export type Next<Context, Result> = (name: string, context: Context) => Result | Promise<Result>;
type Hook<Context, Result> = (name: string, context: Context, next: Next<Context, Result>) => Result | Promise<Result>;
export type ResolveHook = Hook<ResolveHookContext, ResolveFnOutput>;
export type LoadHook = Hook<LoadHookContext, LoadFnOutput>;

interface Hooks<Data> {
  readonly initialize?: (data: Data) => void;
  readonly resolve?: ResolveHook;
  readonly load?: LoadHook;
}

const firstSynchronousNode = 26;

/** Runs the body of a hook. Returns a promise only if the next hook does. */
export function runSteps<Result>(steps: Steps<Result>): Result | Promise<Result> {
  const resume = (step: ReturnType<typeof steps.next>): Result | Promise<Result> => {
    if (step.done === true) return step.value;
    if (!(step.value instanceof Promise)) return resume(steps.next(step.value));
    return step.value.then(
      (result: Result) => resume(steps.next(result)),
      (error: unknown) => resume(steps.throw(error)),
    );
  };
  return resume(steps.next());
}

/** Keeps a hook away from `require`, which only synchronous hooks see. */
function onlyForImport<Context extends { conditions: string[] }, Result>(
  hook: Hook<Context, Result>,
): Hook<Context, Result> {
  return (name, context, next) =>
    context.conditions.includes('import') ? hook(name, context, next) : next(name, context);
}

/**
 * @param url The module that exports `hooks`. Another thread may load it again.
 * @param data The argument of `initialize`. Only its shared memory shows later changes in both threads.
 */
export function addHooks<Data>(url: string, { initialize, resolve, load }: Hooks<Data>, data: Data): void {
  if (Number.parseInt(process.versions.node, 10) < firstSynchronousNode) return Module.register(url, { data });
  initialize?.(data);
  const { registerHooks } = Module as unknown as { registerHooks(hooks: Hooks<Data>): void };
  registerHooks({ ...(resolve && { resolve: onlyForImport(resolve) }), ...(load && { load: onlyForImport(load) }) });
}
