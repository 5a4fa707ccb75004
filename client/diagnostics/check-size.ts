// Checks the size of an object against the limits of etcd and of `kubectl apply`.
import { getString, getStringMap } from '../../apiserver/apimachinery/field-accessors.ts';
import { goJson } from '../../apiserver/apimachinery/json/go-json.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { maxAnnotationBytes } from '../../apiserver/apimachinery/validation/object-meta.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { isOversized, maxObjectBytes } from '../../apiserver/schema/object-size.ts';
import type { Problem } from './problem.ts';
import type { Subject } from './wording.ts';

const lastAppliedKey = 'kubectl.kubernetes.io/last-applied-configuration';

/** Takes a valid object. This serializes it, so it is only worth calling for a long document. */
export function checkSize({ object, label }: Subject, { isCustom }: Resource): Problem[] {
  const json = goJson(object);
  // Safe because the object is valid.
  if (isOversized(object as KubeObject, Buffer.byteLength(json), isCustom)) {
    const message = `${label} is larger than the ${maxObjectBytes / 2 ** 20} MiB that etcd stores`;
    return [{ code: 'too-large', path: [], message }];
  }
  if (fitsLastApplied(object, json) || avoidsClientSideApply(object)) return [];
  return [
    {
      code: 'too-large-to-apply',
      severity: 'warning',
      path: [],
      message: `${label} is larger than the ${maxAnnotationBytes >> 10} KiB that kubectl apply can keep in an annotation`,
      hint: 'apply it with --server-side',
    },
  ];
}

function fitsLastApplied(object: JsonObject, json: string): boolean {
  const others = Object.entries(getStringMap(object, 'metadata', 'annotations')).filter(
    ([key]) => key !== lastAppliedKey,
  );
  const text = [lastAppliedKey, json, ...others.flat()].join('');
  return Buffer.byteLength(text) <= maxAnnotationBytes;
}

/** Helm keeps no such annotation, and Argo CD can be told not to. */
const avoidsClientSideApply = (object: JsonObject): boolean =>
  getString(object, 'metadata', 'labels', 'app.kubernetes.io/managed-by') === 'Helm' ||
  /\b(?:ServerSideApply|Replace)=true/.test(
    getString(object, 'metadata', 'annotations', 'argocd.argoproj.io/sync-options'),
  );
