// Others hold the object of a request itself: what admission makes of it takes its place member by member.
import type { KubeObject } from '../apimachinery/kube-object.js';

export function replaceMembers(object: KubeObject, changed: KubeObject): void {
  for (const name of Object.keys(object))
    if (changed[name] === undefined) Reflect.deleteProperty(object, name);
  Object.assign(object, changed);
}
