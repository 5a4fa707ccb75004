// The checks that the `restricted` level adds to or overrides in `baseline`. They require a Pod to
// drop privileges explicitly.
import {
  child,
  children,
  flag,
  isSet,
  optionalFlag,
  optionalInteger,
  text,
  texts,
} from '../../../kinds/validation/field-accessors.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { unmasked } from './baseline.js';
import {
  contextOf,
  counted,
  distinct,
  isAnybody,
  quoted,
  settersOf,
  settersText,
  type Control,
  type PodView,
  type Violation,
} from './pod-view.js';

/** Since 1.25, Windows Pods are exempt from Linux-only checks. */
const onLinux =
  (find: Control['find']): Control['find'] =>
  (pod, version) =>
    pod.isWindows && version >= 25 ? undefined : find(pod, version);

function escalation({ containers }: PodView): Violation | undefined {
  const bad = containers.filter(
    (container) => optionalFlag(contextOf(container), 'allowPrivilegeEscalation') !== false,
  );
  return bad.length === 0
    ? undefined
    : {
        title: 'allowPrivilegeEscalation != false',
        detail: `${counted('container', bad)} must set securityContext.allowPrivilegeEscalation=false`,
      };
}

function capabilities({ containers }: PodView): Violation | undefined {
  const added = (container: JsonObject): readonly string[] =>
    texts(contextOf(container), 'capabilities', 'add').filter(
      (name) => name !== 'NET_BIND_SERVICE',
    );
  const keeping = containers.filter(
    (container) => !texts(contextOf(container), 'capabilities', 'drop').includes('ALL'),
  );
  const adding = containers.filter((container) => added(container).length > 0);
  const faults = [
    ...(keeping.length > 0
      ? [`${counted('container', keeping)} must set securityContext.capabilities.drop=["ALL"]`]
      : []),
    ...(adding.length > 0
      ? [
          `${counted('container', adding)} must not include ${quoted(distinct(adding.flatMap(added)))} in securityContext.capabilities.add`,
        ]
      : []),
  ];
  return faults.length === 0
    ? undefined
    : { title: 'unrestricted capabilities', detail: faults.join('; ') };
}

const volumeTypes = new Set(
  'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(
    ' ',
  ),
);

function volumes({ spec }: PodView): Violation | undefined {
  const typesOf = (volume: JsonObject): readonly string[] =>
    Object.keys(volume).filter(
      (field) => field !== 'name' && isSet(volume, field) && !volumeTypes.has(field),
    );
  const bad = children(spec, 'volumes').filter((volume) => typesOf(volume).length > 0);
  const types = distinct(bad.flatMap(typesOf));
  const verb = bad.length === 1 ? 'uses' : 'use';
  return bad.length === 0
    ? undefined
    : {
        title: 'restricted volume types',
        detail: `${counted('volume', bad)} ${verb} restricted volume type${types.length === 1 ? '' : 's'} ${quoted(types)}`,
      };
}

function nonRoot(pod: PodView): Violation | undefined {
  const title = 'runAsNonRoot != true';
  const field = 'securityContext.runAsNonRoot';
  const refusing = settersOf(pod, (context) => optionalFlag(context, 'runAsNonRoot') === false);
  if (isAnybody(refusing))
    return { title, detail: `${settersText(refusing)} must not set ${field}=false` };
  if (flag(pod.securityContext, 'runAsNonRoot')) return undefined;
  const silent = pod.containers.filter((each) => !isSet(contextOf(each), 'runAsNonRoot'));
  return silent.length === 0
    ? undefined
    : { title, detail: `pod or ${counted('container', silent)} must set ${field}=true` };
}

function rootUser(pod: PodView): Violation | undefined {
  const setters = settersOf(pod, (context) => optionalInteger(context, 'runAsUser') === 0);
  return isAnybody(setters)
    ? { title: 'runAsUser=0', detail: `${settersText(setters)} must not set runAsUser=0` }
    : undefined;
}

function seccomp(pod: PodView): Violation | undefined {
  const title = 'seccompProfile';
  const field = 'securityContext.seccompProfile.type';
  const typeOf = (context: JsonObject): string => text(child(context, 'seccompProfile'), 'type');
  const refusing = settersOf(pod, (context) => typeOf(context) === 'Unconfined');
  if (isAnybody(refusing))
    return { title, detail: `${settersText(refusing)} must not set ${field} to "Unconfined"` };
  if (typeOf(pod.securityContext) !== '') return undefined;
  const silent = pod.containers.filter((each) => typeOf(contextOf(each)) === '');
  const wanted = 'to "RuntimeDefault" or "Localhost"';
  return silent.length === 0
    ? undefined
    : { title, detail: `pod or ${counted('container', silent)} must set ${field} ${wanted}` };
}

export const restricted: readonly Control[] = [
  { name: 'escalation', since: 8, find: onLinux(escalation) },
  { name: 'capabilities', since: 22, find: onLinux(capabilities) },
  { name: 'procMount', since: 35, find: unmasked },
  { name: 'volumes', find: volumes },
  { name: 'nonRoot', sparesOwnUsersAt: 'restricted', find: nonRoot },
  { name: 'rootUser', since: 23, sparesOwnUsersAt: 'restricted', find: rootUser },
  { name: 'seccomp', since: 19, find: onLinux(seccomp) },
];
