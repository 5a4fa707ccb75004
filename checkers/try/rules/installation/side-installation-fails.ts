// The rules for an error of the installer that occurs only in a side installation.
// side-installations/ reports them.
import type { Rule } from '../rule.ts';

export const secondInstallationFailsRule: Rule = {
  name: 'second-installation-fails',
  severity: 'warning',
  summary: 'A chart cannot be installed under another release name or namespace.',
  example: 'Helm fails only under another release name or namespace.',
  fix: "Follow Helm's message.",
  isSymptom: true,
};

export const freshInstallationFailsRule: Rule = {
  name: 'fresh-installation-fails',
  severity: 'error',
  summary: 'The new version cannot be installed in an empty cluster.',
  example: 'With `--upgrade-from-ref`, the upgrade works, but an installation does not.',
  fix: 'Follow the message.',
};
