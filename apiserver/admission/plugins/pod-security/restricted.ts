// The checks that the `restricted` level adds to or overrides in `baseline`. They require a Pod to
// drop privileges explicitly.
import {
  getObject,
  getObjects,
  getBool,
  isSet,
  getOptionalBool,
  getOptionalInt,
  getString,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { checkProcMount } from './baseline.ts';
import {
  securityContextOf,
  formatNames,
  sortedUnique,
  hasSetters,
  joinQuoted,
  findSetters,
  formatSetters,
  type Control,
  type PodView,
  type Violation,
  reportUses,
} from './pod-view.ts';

/** Since 1.25, Windows Pods are exempt from Linux-only checks. */
const linuxOnly =
  (find: Control['find']): Control['find'] =>
  (pod, version) =>
    pod.isWindows && version >= 25 ? undefined : find(pod, version);

function escalation({ containers }: PodView): Violation | undefined {
  const offenders = containers.filter(
    (container) =>
      getOptionalBool(securityContextOf(container), 'allowPrivilegeEscalation') !== false,
  );
  return offenders.length === 0
    ? undefined
    : {
        title: 'allowPrivilegeEscalation != false',
        detail: `${formatNames('container', offenders)} must set securityContext.allowPrivilegeEscalation=false`,
      };
}

function capabilities({ containers }: PodView): Violation | undefined {
  const added = (container: JsonObject): readonly string[] =>
    getStrings(securityContextOf(container), 'capabilities', 'add').filter(
      (name) => name !== 'NET_BIND_SERVICE',
    );
  const notDroppingAll = containers.filter(
    (container) =>
      !getStrings(securityContextOf(container), 'capabilities', 'drop').includes('ALL'),
  );
  const adding = containers.filter((container) => added(container).length > 0);
  const problems: string[] = [];
  if (notDroppingAll.length > 0)
    problems.push(
      `${formatNames('container', notDroppingAll)} must set securityContext.capabilities.drop=["ALL"]`,
    );
  if (adding.length > 0)
    problems.push(
      `${formatNames('container', adding)} must not include ${joinQuoted(sortedUnique(adding.flatMap(added)))} in securityContext.capabilities.add`,
    );
  return problems.length === 0
    ? undefined
    : { title: 'unrestricted capabilities', detail: problems.join('; ') };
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
  const noun = 'restricted volume type';
  const wording = { title: 'restricted volume types', subject: 'volume', noun };
  return reportUses(wording, getObjects(spec, 'volumes'), typesOf);
}

function nonRoot(pod: PodView): Violation | undefined {
  const title = 'runAsNonRoot != true';
  const field = 'securityContext.runAsNonRoot';
  const violators = findSetters(
    pod,
    (context) => getOptionalBool(context, 'runAsNonRoot') === false,
  );
  if (hasSetters(violators))
    return { title, detail: `${formatSetters(violators)} must not set ${field}=false` };
  if (getBool(pod.securityContext, 'runAsNonRoot')) return undefined;
  const unset = pod.containers.filter(
    (container) => !isSet(securityContextOf(container), 'runAsNonRoot'),
  );
  return unset.length === 0
    ? undefined
    : { title, detail: `pod or ${formatNames('container', unset)} must set ${field}=true` };
}

function rootUser(pod: PodView): Violation | undefined {
  const setters = findSetters(pod, (context) => getOptionalInt(context, 'runAsUser') === 0);
  return hasSetters(setters)
    ? { title: 'runAsUser=0', detail: `${formatSetters(setters)} must not set runAsUser=0` }
    : undefined;
}

function seccomp(pod: PodView): Violation | undefined {
  const title = 'seccompProfile';
  const field = 'securityContext.seccompProfile.type';
  const typeOf = (context: JsonObject): string =>
    getString(getObject(context, 'seccompProfile'), 'type');
  const violators = findSetters(pod, (context) => typeOf(context) === 'Unconfined');
  if (hasSetters(violators))
    return { title, detail: `${formatSetters(violators)} must not set ${field} to "Unconfined"` };
  if (typeOf(pod.securityContext) !== '') return undefined;
  const unset = pod.containers.filter((container) => typeOf(securityContextOf(container)) === '');
  const expected = 'to "RuntimeDefault" or "Localhost"';
  return unset.length === 0
    ? undefined
    : { title, detail: `pod or ${formatNames('container', unset)} must set ${field} ${expected}` };
}

export const restricted: readonly Control[] = [
  { name: 'escalation', since: 8, find: linuxOnly(escalation) },
  { name: 'capabilities', since: 22, find: linuxOnly(capabilities) },
  { name: 'procMount', since: 35, find: checkProcMount },
  { name: 'volumes', find: volumes },
  { name: 'nonRoot', relaxedForUserNamespaceAt: 'restricted', find: nonRoot },
  { name: 'rootUser', since: 23, relaxedForUserNamespaceAt: 'restricted', find: rootUser },
  { name: 'seccomp', since: 19, find: linuxOnly(seccomp) },
];
