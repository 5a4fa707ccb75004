// Parses mutating and validating webhook configurations and compiles their match conditions.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { child, children, integer, text, texts } from '../../kinds/validation/field-accessors.js';
import { readConditions, type Condition } from '../match-conditions.js';
import { readMatching, type Matching } from '../matching.js';

export interface Webhook {
  readonly name: string;
  readonly client: JsonObject;
  readonly matching: Matching;
  readonly conditions: readonly Condition[];
  /** True for `failurePolicy: Fail`. If false, a failed call is ignored. */
  readonly mustAnswer: boolean;
  readonly timeoutMs: number;
  readonly hasSideEffects: boolean;
  readonly isReinvoked: boolean;
  readonly reviewVersions: readonly string[];
}

function* readWebhook(webhook: JsonObject): Steps<Webhook> {
  return {
    name: text(webhook, 'name'),
    client: child(webhook, 'clientConfig') ?? {},
    matching: readMatching(webhook, 'rules'),
    conditions: yield* readConditions(webhook),
    mustAnswer: text(webhook, 'failurePolicy') !== 'Ignore',
    timeoutMs: (integer(webhook, 'timeoutSeconds') || 10) * 1000,
    hasSideEffects: !['None', 'NoneOnDryRun'].includes(text(webhook, 'sideEffects')),
    isReinvoked: text(webhook, 'reinvocationPolicy') === 'IfNeeded',
    reviewVersions: texts(webhook, 'admissionReviewVersions'),
  };
}

export function* readWebhooks(configuration: KubeObject): Steps<readonly Webhook[]> {
  const webhooks: Webhook[] = [];
  for (const webhook of children(configuration, 'webhooks'))
    webhooks.push(yield* readWebhook(webhook));
  return webhooks;
}
