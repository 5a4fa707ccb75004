// The git ref to upgrade from does not have the project. cases/ reports it.
import type { Rule } from '../rule.ts';

export const noOldVersionRule: Rule = {
  name: 'no-old-version',
  severity: 'warning',
  summary: 'There is no old version to upgrade from. It is always a note.',
  example: 'The commit of `--upgrade-from-ref` lacks the project.',
  fix: 'After a rename, use `--upgrade-from`.',
  assumptions: [
    {
      name: 'new-project',
      summary:
        'A project or values file that the commit of `--upgrade-from-ref` lacks is new, and was not renamed.',
      explain: () => 'it is new, and was not renamed',
    },
  ],
};
