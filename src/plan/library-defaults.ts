/** Gives a published library its own settings under a fault whose effect lockbench's timeouts would hide. */
import type { Catalogue } from './catalogue.js';
import type { StrategyText } from './strategy-text.js';

/** The options with which a user chooses the settings of a library. */
const settingNames = ['profile', 'nodeTimeout'];

/** @param faults The names of all faults of the run. */
export function withLibraryDefaults(
  text: StrategyText,
  faults: readonly string[],
  catalogue: Pick<Catalogue, 'faults' | 'strategies'>,
): StrategyText {
  const needsDefaults = (fault: string): boolean =>
    catalogue.faults.some(({ name, needsLibraryDefaults }) => name === fault && needsLibraryDefaults === true);
  if (faults.length === 0 || !faults.every(needsDefaults)) return text;
  const hasProfiles = catalogue.strategies.some(({ name, options }) => name === text.name && 'profile' in options);
  if (!hasProfiles || text.settings.some(([key]) => settingNames.includes(key))) return text;
  return { ...text, settings: [...text.settings, ['profile', 'default']] };
}

/** Returns whether a name as the user typed it means the lock with this label. */
export function isLabelOf(typed: string, label: string): boolean {
  return typed === label || typed === label.replace(/[@,]profile=default$/, '');
}
