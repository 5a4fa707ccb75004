// Validates a container's `volumeMounts` and `volumeDevices`. Both must refer to volumes of the
// Pod, and they must not share a name or path.
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  reportWithoutIndex,
  type FieldValidator,
  ifAnySet,
  objectValidator,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  ifSet,
} from '../../validation/validators.ts';
import { getObjects, getBool, getString, isSet } from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { descendingPath } from './paths.ts';
import type { PodScope } from './validation-context.ts';
import { oneOf } from '../../validation/value-validators.ts';

export const checkMounts: ObjectValidator<PodScope> = ifAnySet(
  ['volumeMounts', 'volumeDevices'],
  (container, ctx) => {
    const mounts = getObjects(container, 'volumeMounts');
    const devices = getObjects(container, 'volumeDevices');
    const isPrivileged = getBool(container, 'securityContext', 'privileged');
    if (mounts.length > 0) checkVolumeMounts(mounts, pathsByName(devices), isPrivileged, ctx);
    if (devices.length > 0) checkDevices(devices, pathsByName(mounts), ctx);
  },
);

const pathsByName = (list: readonly JsonObject[]): ReadonlyMap<string, string> =>
  new Map(
    list.map((item) => [
      getString(item, 'name'),
      getString(item, 'mountPath') || getString(item, 'devicePath'),
    ]),
  );

const knownVolume: FieldValidator<PodScope> = (name, ctx) => {
  if (!ctx.scope.volumes.has(stringOrEmpty(name)))
    ctx.notFound('', name ?? '', '', { origin: 'volume' });
};

const volumeMount = objectValidator<PodScope>(
  { name: [mustBeNonEmpty(), knownVolume], mountPath: mustBeNonEmpty() },
  (mount, ctx) => {
    const expression = getString(mount, 'subPathExpr');
    if (getString(mount, 'subPath') !== '' && expression !== '')
      ctx.invalid('subPathExpr', expression, 'subPathExpr and subPath are mutually exclusive');
  },
);

function checkVolumeMounts(
  mounts: readonly JsonObject[],
  devices: ReadonlyMap<string, string>,
  isPrivileged: boolean,
  ctx: ValidationContext<PodScope>,
): void {
  const devicePaths = new Set(devices.values());
  const seen = new Set<string>();
  ctx.each('volumeMounts', mounts, (mount) => {
    volumeMount(mount, ctx);
    const name = getString(mount, 'name');
    const path = getString(mount, 'mountPath');
    if (seen.has(path)) ctx.invalid('mountPath', path, 'must be unique', { origin: 'unique' });
    seen.add(path);
    if (devices.has(name)) ctx.invalid('name', name, 'must not already exist in volumeDevices');
    if (devicePaths.has(path))
      ctx.invalid('mountPath', path, 'must not already exist as a path in volumeDevices');
    checkOptions({ mount, isPrivileged }, ctx);
  });
}

const mountOptions = objectValidator({
  subPath: ifNonEmpty(descendingPath),
  subPathExpr: ifNonEmpty(descendingPath),
  mountPropagation: ifSet(oneOf('Bidirectional', 'HostToContainer', 'None')),
  recursiveReadOnly: ifSet(oneOf('Disabled', 'Enabled', 'IfPossible')),
});

const checkOptions = reportWithoutIndex(
  ({ mount, isPrivileged }: { mount: JsonObject; isPrivileged: boolean }, ctx) => {
    mountOptions(mount, ctx);
    const propagation = getString(mount, 'mountPropagation');
    if (propagation === 'Bidirectional' && !isPrivileged)
      ctx.forbidden(
        'mountPropagation',
        'Bidirectional mount propagation is available only to privileged containers',
        { reads: ['securityContext.privileged'] },
      );
    const recursive = getString(mount, 'recursiveReadOnly');
    if (recursive !== 'Enabled' && recursive !== 'IfPossible') return;
    if (!getBool(mount, 'readOnly'))
      ctx.forbidden('recursiveReadOnly', 'may only be specified when readOnly is true', {
        reads: ['readOnly'],
      });
    if (isSet(mount, 'mountPropagation') && propagation !== 'None')
      ctx.forbidden(
        'recursiveReadOnly',
        'may only be specified when mountPropagation is None or not specified',
        { reads: ['mountPropagation'] },
      );
  },
);

function checkDevices(
  devices: readonly JsonObject[],
  mounts: ReadonlyMap<string, string>,
  ctx: ValidationContext<PodScope>,
): void {
  const names = new Set<string>();
  const paths = new Set<string>();
  const mountPaths = new Set(mounts.values());
  ctx.each('volumeDevices', devices, (device) => {
    const name = getString(device, 'name');
    const path = getString(device, 'devicePath');
    const volume = ctx.scope.volumes.get(name);
    if (name === '') ctx.required('name');
    if (names.has(name)) ctx.invalid('name', name, 'must be unique', { origin: 'unique' });
    if (volume === undefined) ctx.notFound('name', name, '', { origin: 'volume' });
    else if (volume['persistentVolumeClaim'] === undefined && volume['ephemeral'] === undefined)
      ctx.invalid(
        'name',
        name,
        'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode',
      );
    if (path === '') ctx.required('devicePath');
    if (paths.has(path)) ctx.invalid('devicePath', path, 'must be unique', { origin: 'unique' });
    if (path.split('/').includes('..'))
      ctx.invalid('devicePath', path, "can not contain backsteps ('..')");
    else paths.add(path);
    if (mounts.has(name)) ctx.invalid('name', name, 'must not already exist in volumeMounts');
    if (mountPaths.has(path))
      ctx.invalid('devicePath', path, 'must not already exist as a path in volumeMounts');
    if (name !== '') names.add(name);
  });
}
