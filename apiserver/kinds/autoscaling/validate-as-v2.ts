// What a client of v1 writes is completed and judged as v2, as by a real server: what v1 has no field for lies in annotations, and
// nobody has looked at it there.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { copyField } from '../validation/field-accessors.js';
import { scalerToStored, scalerToV1 } from './v1-conversion.js';

const isV1 = (scaler: KubeObject): boolean => scaler.apiVersion === 'autoscaling/v1';
const asV2 = (scaler: KubeObject): KubeObject => (isV1(scaler) ? scalerToStored(scaler) : scaler);

/** Of a function that changes a scaler of v2. */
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

/** Of a function that judges a scaler of v2. */
export const judgedAsV2 =
  (judge: (scaler: KubeObject, old: KubeObject) => FieldError[]) =>
  (scaler: KubeObject, old = scaler): FieldError[] =>
    judge(asV2(scaler), asV2(old));
