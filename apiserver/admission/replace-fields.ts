// Replaces an object's fields in place, because other code holds references to the request's
// object.
import type { KubeObject } from '../apimachinery/kube-object.js';

export function replaceFields(object: KubeObject, changed: KubeObject): void {
  for (const name of Object.keys(object))
    if (changed[name] === undefined) Reflect.deleteProperty(object, name);
  Object.assign(object, changed);
}
