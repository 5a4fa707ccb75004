// With --reuse-values, the old chart's defaults take the place of the new one's, so a template may
// read a value that does not exist.
// https://helm.sh/docs/helm/helm_upgrade/
import type { Rule } from '../rule.ts';

export const reuseValuesFailsRule: Rule = {
  name: 'reuse-values-fails',
  severity: 'warning',
  summary: 'The upgrade fails with `helm upgrade --reuse-values`. It is always a note.',
  example: 'A template reads `.Values.extra.enabled`, and the old chart has no `extra`.',
  fix: 'Write `(.Values.extra).enabled`.',
  checks: {
    *upgrade({ reuseError }) {
      if (reuseError === undefined) return;
      const { message, source } = reuseError;
      yield { message: `helm upgrade --reuse-values fails: ${message}`, source };
    },
  },
  assumptions: [
    {
      name: 'values-are-not-reused',
      summary: 'You do not run `helm upgrade --reuse-values`.',
      explain: () => 'you do not upgrade with that flag',
    },
  ],
};
