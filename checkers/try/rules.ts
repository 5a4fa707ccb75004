// The rules that findings belong to. The names are a public interface, and docs/reference/try.md
// describes each one.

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
  'kubernetes-version',
] as const;

export type RuleName = (typeof ruleNames)[number];
