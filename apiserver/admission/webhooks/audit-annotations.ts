// The audit annotations that show what each webhook did. See
// https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#mutating-webhook-auditing-annotations
import { goRawJson, sortedKeys } from '../../apimachinery/json/go-json.ts';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.ts';
import { validateQualifiedName } from '../../apimachinery/validation/names.ts';
import type { AdmissionRequest } from '../chain.ts';
import type { Webhook } from './configurations.ts';

/** Identifies one call in the keys of its annotations. */
export interface CallPosition {
  readonly phase: 'mutation' | 'validating';
  /** 1 for a reinvocation, and otherwise 0. */
  readonly round: number;
  /** It counts all mutating webhooks, but only the validating ones that match the request. */
  readonly index: number;
}

interface AuditedCall {
  readonly hook: Webhook;
  readonly position: CallPosition;
}

const keyOf = (prefix: string, { round, index }: CallPosition): string =>
  `${prefix}.webhook.admission.k8s.io/round_${round}_index_${index}`;

/** Adds the webhook's own annotations. As in kube-apiserver, an invalid key is dropped. */
export function auditResponse(
  { annotate }: AdmissionRequest,
  hook: Webhook,
  annotations: Readonly<Record<string, string>>,
): void {
  for (const [name, value] of Object.entries(annotations)) {
    const key = `${hook.name}/${name}`;
    if (validateQualifiedName(key).length === 0) annotate?.(key, value);
  }
}

export function auditFailedOpen(
  { annotate }: AdmissionRequest,
  { hook, position }: AuditedCall,
): void {
  annotate?.(keyOf(`failed-open.${position.phase}`, position), hook.name);
}

export function auditMutation(
  { annotate }: AdmissionRequest,
  { hook: { configuration, name }, position }: AuditedCall,
  mutated: boolean,
): void {
  annotate?.(keyOf('mutation', position), goRawJson({ configuration, webhook: name, mutated }));
}

/** A patch can hold a Secret's data, so it is logged only where the request's body is. */
export function auditPatch(
  { annotate }: AdmissionRequest,
  { hook: { configuration, name }, position }: AuditedCall,
  operations: readonly Json[],
): void {
  if (annotate === undefined) return;
  // kube-apiserver sorts the fields of each operation, but not those of its value.
  const patch = operations
    .filter(isJsonObject)
    .map((operation) =>
      Object.fromEntries(sortedKeys(operation).map((key) => [key, operation[key] ?? null])),
    );
  const value = goRawJson({ configuration, webhook: name, patch, patchType: 'JSONPatch' });
  annotate(keyOf('patch', position), value, 'Request');
}
