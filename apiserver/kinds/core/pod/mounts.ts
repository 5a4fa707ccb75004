// Validates a container's `volumeMounts` and `volumeDevices`. Both must refer to volumes of the
// Pod, and they must not share a name or path.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  atList,
  type Fact,
  facts,
  optional,
  required,
  type Rule,
} from '../../validation/validators.js';
import { children, flag, text, asText } from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { descendingPath } from './paths.js';
import type { PodScope } from './validation-context.js';

export const checkMounts: Rule<PodScope> = (container, at) => {
  const mounts = children(container, 'volumeMounts');
  const devices = children(container, 'volumeDevices');
  const isPrivileged = flag(container, 'securityContext', 'privileged');
  if (mounts.length > 0) checkVolumeMounts(mounts, pathsByName(devices), isPrivileged, at);
  if (devices.length > 0) checkDevices(devices, pathsByName(mounts), at);
};

const pathsByName = (list: readonly JsonObject[]): ReadonlyMap<string, string> =>
  new Map(
    list.map((item) => [text(item, 'name'), text(item, 'mountPath') || text(item, 'devicePath')]),
  );

const knownVolume: Fact<PodScope> = (name, at) => {
  if (!at.scope.volumes.has(asText(name))) at.notFound('', name ?? '');
};

const volumeMount = facts<PodScope>(
  { name: [required(), knownVolume], mountPath: required() },
  (mount, at) => {
    const expression = text(mount, 'subPathExpr');
    if (text(mount, 'subPath') !== '' && expression !== '')
      at.invalid('subPathExpr', expression, 'subPathExpr and subPath are mutually exclusive');
  },
);

function checkVolumeMounts(
  mounts: readonly JsonObject[],
  devices: ReadonlyMap<string, string>,
  isPrivileged: boolean,
  at: Place<PodScope>,
): void {
  const devicePaths = new Set(devices.values());
  const seen = new Set<string>();
  at.each('volumeMounts', mounts, (mount) => {
    volumeMount(mount, at);
    const name = text(mount, 'name');
    const path = text(mount, 'mountPath');
    if (seen.has(path)) at.invalid('mountPath', path, 'must be unique');
    seen.add(path);
    if (devices.has(name)) at.invalid('name', name, 'must not already exist in volumeDevices');
    if (devicePaths.has(path))
      at.invalid('mountPath', path, 'must not already exist as a path in volumeDevices');
    checkOptions({ mount, isPrivileged }, at);
  });
}

const subPaths = facts({
  subPath: optional(descendingPath),
  subPathExpr: optional(descendingPath),
});

const checkOptions = atList(
  ({ mount, isPrivileged }: { mount: JsonObject; isPrivileged: boolean }, at) => {
    subPaths(mount, at);
    const propagation = text(mount, 'mountPropagation');
    if (propagation === 'Bidirectional' && !isPrivileged)
      at.forbidden(
        'mountPropagation',
        'Bidirectional mount propagation is available only to privileged containers',
      );
    const recursive = text(mount, 'recursiveReadOnly');
    if (recursive !== 'Enabled' && recursive !== 'IfPossible') return;
    if (!flag(mount, 'readOnly'))
      at.forbidden('recursiveReadOnly', 'may only be specified when readOnly is true');
    if (propagation !== '' && propagation !== 'None')
      at.forbidden(
        'recursiveReadOnly',
        'may only be specified when mountPropagation is None or not specified',
      );
  },
);

function checkDevices(
  devices: readonly JsonObject[],
  mounts: ReadonlyMap<string, string>,
  at: Place<PodScope>,
): void {
  const names = new Set<string>();
  const paths = new Set<string>();
  const mountPaths = new Set(mounts.values());
  at.each('volumeDevices', devices, (device) => {
    const name = text(device, 'name');
    const path = text(device, 'devicePath');
    const volume = at.scope.volumes.get(name);
    if (name === '') at.required('name');
    if (names.has(name)) at.invalid('name', name, 'must be unique');
    if (volume === undefined) at.notFound('name', name);
    else if (volume['persistentVolumeClaim'] === undefined && volume['ephemeral'] === undefined)
      at.invalid(
        'name',
        name,
        'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode',
      );
    if (path === '') at.required('devicePath');
    if (paths.has(path)) at.invalid('devicePath', path, 'must be unique');
    if (path.split('/').includes('..'))
      at.invalid('devicePath', path, "can not contain backsteps ('..')");
    else paths.add(path);
    if (mounts.has(name)) at.invalid('name', name, 'must not already exist in volumeMounts');
    if (mountPaths.has(path))
      at.invalid('devicePath', path, 'must not already exist as a path in volumeMounts');
    if (name !== '') names.add(name);
  });
}
