// Defaults and validates autoscaling/v1 HPAs as v2, like kube-apiserver. v1 carries the v2-only
// fields in annotations, which would otherwise go unchecked.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { copyField } from '../validation/field-accessors.js';
import { scalerToStored, scalerToV1 } from './v1-conversion.js';

const isV1 = (scaler: KubeObject): boolean => scaler.apiVersion === 'autoscaling/v1';
const asV2 = (scaler: KubeObject): KubeObject => (isV1(scaler) ? scalerToStored(scaler) : scaler);

/** Wraps a function that mutates a v2 HPA, so that it also accepts v1. */
export const changedAsV2 =
  (change: (scaler: KubeObject, old: KubeObject) => unknown) =>
  (scaler: KubeObject, old = scaler): void => {
    const whole = asV2(scaler);
    change(whole, asV2(old));
    if (whole === scaler) return;
    const changed = scalerToV1(whole);
    for (const field of ['spec', 'status']) copyField(scaler, changed, field);
    copyField(scaler.metadata, changed.metadata, 'annotations');
  };

/** Wraps a function that validates a v2 HPA, so that it also accepts v1. */
export const judgedAsV2 =
  (judge: (scaler: KubeObject, old: KubeObject) => FieldError[]) =>
  (scaler: KubeObject, old = scaler): FieldError[] =>
    judge(asV2(scaler), asV2(old));
