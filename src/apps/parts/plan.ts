import type { AppPlanning } from '../../plan/catalogue.js';
import { callsDefaults, callsStrategy, checkCalls, comparisonSettings } from '../plan/resolve-calls.js';

export default {
  defaults: callsDefaults,
  strategy: callsStrategy,
  check: checkCalls,
  comparisonSettings,
} satisfies AppPlanning;
