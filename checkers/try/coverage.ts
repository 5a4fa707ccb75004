// Says what a verdict covers, and what it does not.
import { pluralize, type Coverage } from '../report.js';
import type { History } from './history.js';
import type { TryOptions } from './types.js';

export function describeCoverage(
  { installed }: History,
  { kubernetesVersion }: TryOptions,
): Coverage {
  const hasWebhooks = installed.some(({ type }) => type.endsWith('WebhookConfiguration'));
  const customKinds = new Set(
    installed.flatMap(({ resource }) => (resource?.isCustom === true ? resource.kind : [])),
  );
  return {
    checked: [
      `install: the admission, references and readiness of ${pluralize(installed.length, 'object')}`,
      ...(kubernetesVersion === undefined
        ? []
        : [
            `the kinds, fields, values and CEL that Kubernetes ${kubernetesVersion} rejects or drops`,
          ]),
    ],
    notChecked: [
      'upgrade, restart, drain and uninstall',
      'images, what containers do, and optional references',
      installed.some(({ type }) => type === 'CustomResourceDefinition') &&
        'the cost of CEL rules in older Kubernetes releases',
      hasWebhooks && 'what the webhooks in simulated Pods would change or reject',
      customKinds.size > 0 && `what operators do with ${[...customKinds].sort().join(', ')}`,
    ].filter((line) => line !== false),
  };
}
