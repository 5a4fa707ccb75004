// Parses mutating and validating webhook configurations and compiles their match conditions.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import {
  getObject,
  getObjects,
  getInt,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { compileMatchConditions, type MatchCondition } from '../match-conditions.ts';
import { parseMatchCriteria, type MatchCriteria } from '../matching.ts';

export interface Webhook {
  readonly name: string;
  /** The name of the configuration that lists the webhook. */
  readonly configuration: string;
  readonly client: JsonObject;
  readonly matching: MatchCriteria;
  readonly conditions: readonly MatchCondition[];
  /** True for `failurePolicy: Fail`. If false, a failed call is ignored. */
  readonly failsClosed: boolean;
  readonly timeoutMs: number;
  readonly hasSideEffects: boolean;
  readonly isReinvoked: boolean;
  readonly reviewVersions: readonly string[];
}

function* readWebhook(webhook: JsonObject, configuration: string): Incremental<Webhook> {
  return {
    name: getString(webhook, 'name'),
    configuration,
    client: getObject(webhook, 'clientConfig') ?? {},
    matching: parseMatchCriteria(webhook, 'rules'),
    conditions: yield* compileMatchConditions(webhook),
    failsClosed: getString(webhook, 'failurePolicy') !== 'Ignore',
    timeoutMs: (getInt(webhook, 'timeoutSeconds') || 10) * 1000,
    hasSideEffects: !['None', 'NoneOnDryRun'].includes(getString(webhook, 'sideEffects')),
    isReinvoked: getString(webhook, 'reinvocationPolicy') === 'IfNeeded',
    reviewVersions: getStrings(webhook, 'admissionReviewVersions'),
  };
}

export function* readWebhooks(configuration: KubeObject): Incremental<readonly Webhook[]> {
  const webhooks: Webhook[] = [];
  for (const webhook of getObjects(configuration, 'webhooks'))
    webhooks.push(yield* readWebhook(webhook, getString(configuration, 'metadata', 'name')));
  return webhooks;
}
