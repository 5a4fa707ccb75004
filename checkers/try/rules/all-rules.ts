// The rules of `frontdesk try`. Each finding belongs to one. The names are a public interface, as
// in `--ignore missing-secret`, and docs/reference/try.md describes each one.

/**
 * These rules give only notes when `try` just installs manifests (-f) or runs a command. They give
 * warnings in a run with phases (install, upgrade and so on), as for a chart or with --phases.
 *
 * The list exists only for compatibility: published versions of frontdesk give these notes, and
 * warnings would break CI jobs that use --fail-on-warning. Do not add new rules to it.
 */
export const rulesThatNeedPhases = [
  'custom-reference',
  'service-selects-too-much',
  'policy-blocks-service',
  'variable-not-expanded',
  'rule-grants-nothing',
  'server-warning',
] as const;

export const ruleNames = [
  'workload-not-ready',
  'crd-not-established',
  'nothing-created',
  'skipped-directory',
  'missing-secret',
  'missing-configmap',
  'missing-key',
  'missing-service-account',
  'missing-service',
  'missing-port',
  'missing-role',
  'missing-claim',
  'missing-volume',
  'missing-class',
  'missing-scale-target',
  'missing-policy',
  'missing-path',
  'selector-matches-nothing',
  'no-matching-node',
  'container-cannot-start',
  'container-always-fails',
  'invalid-command',
  'pod-rejected',
  'unsafe-sysctl',
  'volume-multi-attach',
  'webhook-not-ready',
  'webhook-blocks-own-pods',
  'deleted-workload-failed',
  'warning-event',
  'duplicate-object',
  'too-large-for-apply',
  'unused-behavior-rule',
  'invalid-ignore',
  'unknown-kind',
  'missing-namespace',
  'undeclared-port',
  'webhook-not-called',
  ...rulesThatNeedPhases,
  'no-old-version',
  'hook-failed',
  'second-installation-fails',
  'fresh-installation-fails',
  'immutable-field',
  'field-conflict',
  'object-rejected',
  'rollout-stuck',
  'service-outage',
  'data-lost',
  'object-deleted',
  'reuse-values-fails',
  'secret-replaced',
  'stale-config',
  'drain-blocked',
  'deletion-hangs',
  'kubernetes-version',
] as const;

export type RuleName = (typeof ruleNames)[number];
