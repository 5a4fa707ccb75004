// A chart has a Namespace among its templates. Helm deletes it with the release, and Kubernetes
// then deletes everything in it, including what other releases or people have put there.
// https://helm.sh/docs/howto/charts_tips_and_tricks/#tell-helm-not-to-uninstall-a-resource
import { isKeptByHelm, releaseOf } from '../../snapshot/helm.ts';
import type { Rule } from '../rule.ts';

export const releaseOwnsNamespaceRule: Rule = {
  name: 'release-owns-namespace',
  severity: 'warning',
  summary: 'Uninstalling a release deletes a Namespace with everything in it. It is always a note.',
  example: 'A chart has a Namespace template.',
  fix: 'Set `helm.sh/resource-policy: keep`, or use `--create-namespace`.',
  checks: {
    *object({ entry }) {
      if (entry.type === 'Namespace' && releaseOf(entry) !== undefined && !isKeptByHelm(entry))
        yield { message: 'uninstalling the release deletes this Namespace, with everything in it' };
    },
  },
  assumptions: [
    {
      name: 'namespace-is-exclusive',
      summary: 'Nothing in a Namespace that a chart creates must outlive the release.',
      explain: () => 'nothing in it must outlive the release',
    },
  ],
};
