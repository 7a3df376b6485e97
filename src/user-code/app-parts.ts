/**
 * The only way from the core to the application tests in `src/apps/`. That folder comes before the core in the order of
 * imports, so the core loads it by path, like a plug-in. A run without an application test loads none of it.
 */

/**
 * Each part is the default export of a file in `src/apps/parts/`. The folder that uses a part defines its type.
 * - plan: `AppPlanning` in `plan/catalogue.ts`
 * - run: `OpenAppSteps` in `measure/run/app-steps.ts`
 * - worker: `ConnectApp` in `measure/worker/connection.ts`
 * - report: `SubjectReport` in `reports/benchmark/common-page.ts`
 */
export type AppPartName = 'plan' | 'run' | 'worker' | 'report';

export async function loadAppPart<Part>(name: AppPartName): Promise<Part> {
  const module = (await import(new URL(`../apps/parts/${name}.js`, import.meta.url).href)) as { default: Part };
  return module.default;
}
