// The user has asked for an upgrade from an old version, and all or a part of it could not run.
// cases/ and installers/gitops/unchecked-changes.ts report it.
import type { Rule } from '../rule.ts';

export const upgradeNotCheckedRule: Rule = {
  name: 'upgrade-not-checked',
  severity: 'warning',
  summary: 'The requested upgrade could not run.',
  example:
    'The old version cannot be installed, a changed delivery cannot be rendered, or no case renders a changed file.',
  fix: 'Supply what the message names, or ignore it if you have checked the change in another way.',
};
