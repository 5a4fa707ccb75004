// The user has asked for an upgrade from an old version, and all or a part of it could not run.
// repository/ and phases/upgrade.ts report it.
import type { Rule } from '../rule.js';

export const upgradeNotCheckedRule: Rule = {
  name: 'upgrade-not-checked',
  severity: 'warning',
  summary: 'The requested upgrade could not run.',
  example: 'The old version cannot be installed, or its chart is not in the cache.',
  fix: 'Pass `--download`, or ignore it if the change repairs the old version.',
};
