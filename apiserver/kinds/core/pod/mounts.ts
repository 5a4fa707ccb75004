// Validates a container's `volumeMounts` and `volumeDevices`. Both must refer to volumes of the
// Pod, and they must not share a name or path.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  reportAtList,
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.js';
import { getObjects, getBool, getString, asString } from '../../validation/field-accessors.js';
import type { ValidationContext } from '../../validation/validation-context.js';
import { descendingPath } from './paths.js';
import type { PodScope } from './validation-context.js';

export const checkMounts: ObjectValidator<PodScope> = ifAnySet(
  ['volumeMounts', 'volumeDevices'],
  (container, at) => {
    const mounts = getObjects(container, 'volumeMounts');
    const devices = getObjects(container, 'volumeDevices');
    const isPrivileged = getBool(container, 'securityContext', 'privileged');
    if (mounts.length > 0) checkVolumeMounts(mounts, pathsByName(devices), isPrivileged, at);
    if (devices.length > 0) checkDevices(devices, pathsByName(mounts), at);
  },
);

const pathsByName = (list: readonly JsonObject[]): ReadonlyMap<string, string> =>
  new Map(
    list.map((item) => [
      getString(item, 'name'),
      getString(item, 'mountPath') || getString(item, 'devicePath'),
    ]),
  );

const knownVolume: FieldValidator<PodScope> = (name, at) => {
  if (!at.scope.volumes.has(asString(name))) at.notFound('', name ?? '');
};

const volumeMount = objectValidator<PodScope>(
  { name: [mustBeNonEmpty(), knownVolume], mountPath: mustBeNonEmpty() },
  (mount, at) => {
    const expression = getString(mount, 'subPathExpr');
    if (getString(mount, 'subPath') !== '' && expression !== '')
      at.invalid('subPathExpr', expression, 'subPathExpr and subPath are mutually exclusive');
  },
);

function checkVolumeMounts(
  mounts: readonly JsonObject[],
  devices: ReadonlyMap<string, string>,
  isPrivileged: boolean,
  at: ValidationContext<PodScope>,
): void {
  const devicePaths = new Set(devices.values());
  const seen = new Set<string>();
  at.each('volumeMounts', mounts, (mount) => {
    volumeMount(mount, at);
    const name = getString(mount, 'name');
    const path = getString(mount, 'mountPath');
    if (seen.has(path)) at.invalid('mountPath', path, 'must be unique');
    seen.add(path);
    if (devices.has(name)) at.invalid('name', name, 'must not already exist in volumeDevices');
    if (devicePaths.has(path))
      at.invalid('mountPath', path, 'must not already exist as a path in volumeDevices');
    checkOptions({ mount, isPrivileged }, at);
  });
}

const subPaths = objectValidator({
  subPath: ifNonEmpty(descendingPath),
  subPathExpr: ifNonEmpty(descendingPath),
});

const checkOptions = reportAtList(
  ({ mount, isPrivileged }: { mount: JsonObject; isPrivileged: boolean }, at) => {
    subPaths(mount, at);
    const propagation = getString(mount, 'mountPropagation');
    if (propagation === 'Bidirectional' && !isPrivileged)
      at.forbidden(
        'mountPropagation',
        'Bidirectional mount propagation is available only to privileged containers',
      );
    const recursive = getString(mount, 'recursiveReadOnly');
    if (recursive !== 'Enabled' && recursive !== 'IfPossible') return;
    if (!getBool(mount, 'readOnly'))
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
  at: ValidationContext<PodScope>,
): void {
  const names = new Set<string>();
  const paths = new Set<string>();
  const mountPaths = new Set(mounts.values());
  at.each('volumeDevices', devices, (device) => {
    const name = getString(device, 'name');
    const path = getString(device, 'devicePath');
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
