// Defaults and validates autoscaling/v1 HPAs as v2, like kube-apiserver. v1 carries the v2-only
// fields in annotations, which would otherwise go unchecked.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { copyField } from '../../apimachinery/field-accessors.js';
import { hpaToStored, hpaToV1 } from './v1-conversion.js';

const isV1 = (hpa: KubeObject): boolean => hpa.apiVersion === 'autoscaling/v1';
const asV2 = (hpa: KubeObject): KubeObject => (isV1(hpa) ? hpaToStored(hpa) : hpa);

/** Wraps a function that mutates a v2 HPA, so that it also accepts v1. */
export const mutateAsV2 =
  (mutate: (hpa: KubeObject, old: KubeObject) => unknown) =>
  (hpa: KubeObject, old = hpa): void => {
    const v2 = asV2(hpa);
    mutate(v2, asV2(old));
    if (v2 === hpa) return;
    const changed = hpaToV1(v2);
    for (const field of ['spec', 'status']) copyField(hpa, changed, field);
    copyField(hpa.metadata, changed.metadata, 'annotations');
  };

/** Wraps a function that validates a v2 HPA, so that it also accepts v1. */
export const validateAsV2 =
  (validate: (hpa: KubeObject, old: KubeObject) => FieldError[]) =>
  (hpa: KubeObject, old = hpa): FieldError[] =>
    validate(asV2(hpa), asV2(old));
