// Validates the volume sources that Pods and PersistentVolumes share. The misspellings in some
// field paths match kube-apiserver.
import { goPattern } from '../../../schema/regex/re2.ts';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  reportAs,
} from '../../validation/validators.ts';
import {
  getBool,
  isSet,
  getString,
  getStringMap,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  between,
  dnsLabel,
  stringFormat,
  stringWhere,
  oneOf,
} from '../../validation/value-validators.ts';
import { pathWithoutBacksteps } from './paths.ts';

export const volumeSourceMessages = {
  none: 'must specify a volume type',
  more: 'may not specify more than 1 volume type',
  reportedAs: { cephfs: 'cephFS', downwardAPI: 'downwarAPI' },
};

const partition = between(0, 255, 'must be between 1 and 255, inclusive');
const lun = between(0, 255, 'must be between 0 and 255, inclusive');

const initiators: Readonly<Record<string, (value: string) => boolean>> = {
  // As in kube-apiserver, the pattern is not anchored at the start. It uses the Go regexp engine,
  // because JavaScript's would backtrack from every occurrence of `iqn`.
  iqn: (value) =>
    goPattern('iqn\\.\\d{4}-\\d{2}\\.([[:alnum:]-.]+)(:[^,;*&$|\\s]+)$').matches(value) === true,
  eui: (value) => /^eui.[0-9A-Za-z]{16}$/.test(value),
  naa: (value) => /^naa.[0-9A-Za-z]{32}$/.test(value),
};

const iscsiName = (prefixMessage: string): FieldValidator =>
  stringFormat((value) => {
    const isValid = initiators[value.slice(0, 3)];
    if (isValid === undefined) return [prefixMessage];
    return isValid(value) ? [] : ['must be valid format'];
  });

/** The message for a name with an unknown prefix differs between Pods and PersistentVolumes. */
export const iscsiSource = (prefixMessage: string): FieldValidator =>
  objectValidator(
    { targetPortal: mustBeNonEmpty(), iqn: mustBeNonEmpty(iscsiName(prefixMessage)), lun },
    (source, ctx) => {
      const usesSecret = getBool(source, 'chapAuthDiscovery') || getBool(source, 'chapAuthSession');
      if (usesSecret && !isSet(source, 'secretRef')) ctx.required('secretRef');
    },
    { initiatorName: ifSet(reportAs('initiatorname', iscsiName(prefixMessage))) },
  );

const checkFibreChannel: ObjectValidator = (source, ctx) => {
  const targets = getStrings(source, 'targetWWNs');
  const ids = getStrings(source, 'wwids');
  if (targets.length === 0 && ids.length === 0)
    ctx.required('targetWWNs', 'must specify either targetWWNs or wwids, but not both');
  if (targets.length > 0 && ids.length > 0)
    ctx.invalid(
      'targetWWNs',
      [...targets],
      'targetWWNs and wwids can not be specified simultaneously',
    );
  if (targets.length > 0) targetLun(source, ctx);
};
const targetLun = objectValidator({
  lun: mustBeSet('lun is required if targetWWNs is specified', lun),
});

const checkDataset: ObjectValidator = (source, ctx) => {
  const name = getString(source, 'datasetName');
  const uuid = getString(source, 'datasetUUID');
  if (name === '' && uuid === '')
    ctx.required('', 'one of datasetName and datasetUUID is required');
  if (name !== '' && uuid !== '')
    ctx.invalid('', 'resource', 'datasetName and datasetUUID can not be specified simultaneously');
  if (name.includes('/')) ctx.invalid('datasetName', name, "must not contain '/'");
};

const checkRegistry: ObjectValidator = (source, ctx) => {
  const pairs = 'must be a host:port pair or multiple pairs separated by commas';
  const registry = getString(source, 'registry');
  if (registry === '') ctx.required('registry', pairs);
  else if (Buffer.byteLength(getString(source, 'tenant')) > 64)
    ctx.required('tenant', 'must be a UUID and may not exceed a length of 64 characters');
  else
    for (const pair of registry.split(',')) {
      if (ctx.isFull) return;
      if (!/^(?:[^:[\]]*|\[[^\]]*\]):[^:[\]]*$/.test(pair))
        ctx.invalid('registry', registry, pairs);
    }
};

const checkFlexOptions: ObjectValidator = (source, ctx) => {
  for (const key of Object.keys(getStringMap(source, 'options'))) {
    const namespace = `.${(key.split('/', 1)[0] ?? '').toLowerCase()}`;
    if (namespace.endsWith('.kubernetes.io') || namespace.endsWith('.k8s.io'))
      ctx.invalid(`options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved');
  }
};

/**
 * The required prefix of each kind of Azure disk URI, and the format shown in the error message.
 */
const azureDisks = {
  managed: [
    '/subscriptions/',
    '/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}',
  ],
  blob: [
    'https://',
    'https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd',
  ],
} as const;

const checkAzureUri: ObjectValidator = (source, ctx) => {
  if (!isSet(source, 'kind')) return;
  const uri = getString(source, 'diskURI');
  const [prefix, uriFormat] =
    azureDisks[getString(source, 'kind') === 'Managed' ? 'managed' : 'blob'];
  if (!uri.startsWith(prefix)) ctx.unsupported('diskURI', uri, [uriFormat], { reads: ['kind'] });
};

const hostPathType = oneOf(
  '',
  'BlockDevice',
  'CharDevice',
  'Directory',
  'DirectoryOrCreate',
  'File',
  'FileOrCreate',
  'Socket',
);

const monitors = mustBeNonEmpty();
const absolutePath = stringWhere((path) => path.startsWith('/'), 'must be an absolute path');

/** Sources whose secret reference, if they have one, has no namespace or is not validated. */
export const sharedSources = {
  hostPath: objectValidator({ path: mustBeNonEmpty(pathWithoutBacksteps) }, (source, ctx) => {
    if (getString(source, 'path') !== '') ctx.check('type', source['type'], hostPathType);
  }),
  gcePersistentDisk: reportAs(
    'persistentDisk',
    objectValidator({ pdName: mustBeNonEmpty(), partition }),
  ),
  awsElasticBlockStore: objectValidator({ volumeID: mustBeNonEmpty(), partition }),
  nfs: objectValidator({ server: mustBeNonEmpty(), path: [mustBeNonEmpty(), absolutePath] }),
  glusterfs: objectValidator({ endpoints: mustBeNonEmpty(), path: mustBeNonEmpty() }),
  flocker: objectValidator(checkDataset),
  rbd: objectValidator({ monitors, image: mustBeNonEmpty() }),
  cephfs: objectValidator({ monitors }),
  quobyte: objectValidator(checkRegistry, { volume: mustBeNonEmpty() }),
  fc: objectValidator(checkFibreChannel),
  flexVolume: objectValidator({ driver: mustBeNonEmpty() }, checkFlexOptions),
  azureFile: objectValidator({ secretName: mustBeNonEmpty(), shareName: mustBeNonEmpty() }),
  vsphereVolume: objectValidator({ volumePath: mustBeNonEmpty() }),
  photonPersistentDisk: objectValidator({ pdID: mustBeNonEmpty() }),
  portworxVolume: objectValidator({ volumeID: mustBeNonEmpty() }),
  azureDisk: objectValidator(
    {
      diskName: mustBeNonEmpty(),
      diskURI: mustBeNonEmpty(),
      cachingMode: ifSet(oneOf('None', 'ReadOnly', 'ReadWrite')),
      kind: ifSet(oneOf('Dedicated', 'Managed', 'Shared')),
    },
    checkAzureUri,
  ),
  scaleIO: objectValidator({
    gateway: mustBeNonEmpty(),
    system: mustBeNonEmpty(),
    volumeName: mustBeNonEmpty(),
  }),
};

/** Sources whose secret reference is local in a Pod but has a namespace in a PersistentVolume. */
export const sourcesWithSecret = (secretRef: FieldValidator) => ({
  cinder: objectValidator({ volumeID: mustBeNonEmpty(), secretRef }),
  storageos: objectValidator({
    volumeName: mustBeNonEmpty(dnsLabel),
    volumeNamespace: ifNonEmpty(dnsLabel),
    secretRef,
  }),
});
