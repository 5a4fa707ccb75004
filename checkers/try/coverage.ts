// Says what a verdict covers, and what it does not.
import { pluralize, type Coverage } from '../report.js';
import type { History } from './history.js';

export function describeCoverage({ installed }: History): Coverage {
  const hasWebhooks = installed.some(({ type }) => type.endsWith('WebhookConfiguration'));
  const customKinds = new Set(
    installed.flatMap(({ resource }) => (resource?.isCustom === true ? resource.kind : [])),
  );
  return {
    checked: [
      `install: the admission, references and readiness of ${pluralize(installed.length, 'object')}`,
    ],
    notChecked: [
      'upgrade, restart, drain and uninstall',
      'images, what containers do, and optional references',
      hasWebhooks && 'what the webhooks in simulated Pods would change or reject',
      customKinds.size > 0 && `what operators do with ${[...customKinds].sort().join(', ')}`,
    ].filter((line) => line !== false),
  };
}
