// Flags that select and configure authorizers.
import { dayMs } from '../../runtime/time/time-units.ts';
import {
  requireFlag,
  UsageError,
  type FlagTable,
  type FlagValues,
} from '../../runtime/options/flag-parser.ts';
import {
  authorizationModes,
  durationIn,
  oneOf,
  type AuthorizationMode,
} from './parser/value-parsers.ts';
import { fileFlag, listFlag } from './parser/flag-builders.ts';

export const authorizationFlags = {
  'authorization-mode': listFlag(
    authorizationModes,
    'Ordered, comma-separated list of authorizers: RBAC, Node, Webhook, ABAC, AlwaysAllow or AlwaysDeny. One authorizer is enough to allow a request. AlwaysAllow gives every authenticated user full access. Default: RBAC.',
  ),
  'authorization-config': fileFlag(
    'AuthorizationConfiguration file (apiserver.config.k8s.io/v1). Replaces --authorization-mode and supports multiple webhooks with match conditions. Reloaded when it changes.',
  ),
  'authorization-policy-file': fileFlag('ABAC policy file, with one JSON policy per line.'),
  'authorization-webhook-config-file': fileFlag(
    'Kubeconfig of the SubjectAccessReview webhook that the Webhook authorizer calls.',
  ),
  'authorization-webhook-version': {
    value: 'NAME',
    default: 'v1beta1',
    help: 'API version of the SubjectAccessReviews sent to the authorization webhook: v1 or v1beta1.',
    parse: oneOf('v1', 'v1beta1'),
  },
  'authorization-webhook-cache-authorized-ttl': {
    value: 'DURATION',
    default: '5m0s',
    help: 'How long to cache "allowed" responses from the authorization webhook.',
    parse: durationIn(0, dayMs),
  },
  'authorization-webhook-cache-unauthorized-ttl': {
    value: 'DURATION',
    default: '30s',
    help: 'How long to cache "denied" responses from the authorization webhook.',
    parse: durationIn(0, dayMs),
  },
} as const satisfies FlagTable;

export interface AuthorizationConfig {
  /** The modes in evaluation order. Empty if `configFile` defines the authorizers. */
  readonly modes: readonly AuthorizationMode[];
  readonly configFile: string | undefined;
  readonly policyFile: string | undefined;
  readonly webhook: {
    readonly configFile: string | undefined;
    readonly version: 'v1' | 'v1beta1';
    readonly authorizedTtlMs: number;
    readonly unauthorizedTtlMs: number;
  };
}

/** @throws UsageError if the flags conflict or a mode lacks its file. */
export function authorizationConfig(
  values: FlagValues<typeof authorizationFlags>,
): AuthorizationConfig {
  const configFile = values['authorization-config'];
  const policyFile = values['authorization-policy-file'];
  const webhookFile = values['authorization-webhook-config-file'];
  const requestedModes = values['authorization-mode'];
  if (configFile !== undefined && (requestedModes !== undefined || webhookFile !== undefined))
    throw new UsageError(
      '--authorization-config can not be specified when --authorization-mode or --authorization-webhook-* flags are defined',
    );
  const modes = requestedModes ?? (configFile === undefined ? (['RBAC'] as const) : []);
  if (modes.includes('ABAC') && policyFile === undefined)
    throw new UsageError('--authorization-mode=ABAC needs --authorization-policy-file');
  if (modes.includes('Webhook') !== (webhookFile !== undefined))
    throw new UsageError(
      '--authorization-mode=Webhook and --authorization-webhook-config-file must be specified together',
    );
  return {
    modes,
    configFile,
    policyFile,
    webhook: {
      configFile: webhookFile,
      version: requireFlag(values, 'authorization-webhook-version'),
      authorizedTtlMs: requireFlag(values, 'authorization-webhook-cache-authorized-ttl'),
      unauthorizedTtlMs: requireFlag(values, 'authorization-webhook-cache-unauthorized-ttl'),
    },
  };
}
