export type Around = (args: unknown[], go: (args: unknown[]) => unknown, self: never) => unknown;

/** Wraps a function or a class. It keeps its name and its properties, because libraries read them. */
export function around(target: object, name: string, run: Around): void {
  const wrapped = new Proxy(Reflect.get(target, name) as () => unknown, {
    apply: (original, self, args) => run(args, (given) => Reflect.apply(original, self, given), self as never),
    construct: (original, args, subclass) =>
      run(args, (given) => Reflect.construct(original, given, subclass), null as never) as object,
  });
  Object.defineProperty(target, name, { value: wrapped, writable: true, configurable: true });
}
