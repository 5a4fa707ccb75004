// Validates the volume sources that Pods and PersistentVolumes share. The misspellings in some
// field paths match kube-apiserver.
import { goPattern } from '../../../schema/regex/re2.js';
import {
  type Fact,
  facts,
  given,
  optional,
  present,
  required,
  type Rule,
  shownAs,
} from '../../validation/validators.js';
import { flag, isSet, text, textMap, texts } from '../../validation/field-accessors.js';
import { between, dnsLabel, format, textThat } from '../../validation/value-validators.js';
import { pathWithoutBacksteps } from './paths.js';

/** Error messages for the union of volume sources. */
export const oneVolumeType = {
  none: 'must specify a volume type',
  more: 'may not specify more than 1 volume type',
  refusedAs: { cephfs: 'cephFS', downwardAPI: 'downwarAPI' },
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

const initiator = format((value) => {
  const isShaped = initiators[value.slice(0, 3)];
  if (isShaped === undefined) return ['must be valid format starting with iqn, eui, or naa'];
  return isShaped(value) ? [] : ['must be valid format'];
});

const iscsi = facts(
  { targetPortal: required(), iqn: required(initiator), lun },
  (source, at) => {
    const usesSecret = flag(source, 'chapAuthDiscovery') || flag(source, 'chapAuthSession');
    if (usesSecret && !isSet(source, 'secretRef')) at.required('secretRef');
  },
  { initiatorName: given(shownAs('initiatorname', initiator)) },
);

const checkFibreChannel: Rule = (source, at) => {
  const targets = texts(source, 'targetWWNs');
  const ids = texts(source, 'wwids');
  if (targets.length === 0 && ids.length === 0)
    at.required('targetWWNs', 'must specify either targetWWNs or wwids, but not both');
  if (targets.length > 0 && ids.length > 0)
    at.invalid(
      'targetWWNs',
      [...targets],
      'targetWWNs and wwids can not be specified simultaneously',
    );
  if (targets.length > 0) targetLun(source, at);
};
const targetLun = facts({ lun: present('lun is required if targetWWNs is specified', lun) });

const checkDataset: Rule = (source, at) => {
  const name = text(source, 'datasetName');
  const uuid = text(source, 'datasetUUID');
  if (name === '' && uuid === '') at.required('', 'one of datasetName and datasetUUID is required');
  if (name !== '' && uuid !== '')
    at.invalid('', 'resource', 'datasetName and datasetUUID can not be specified simultaneously');
  if (name.includes('/')) at.invalid('datasetName', name, "must not contain '/'");
};

const checkRegistry: Rule = (source, at) => {
  const pairs = 'must be a host:port pair or multiple pairs separated by commas';
  const registry = text(source, 'registry');
  if (registry === '') at.required('registry', pairs);
  else if (text(source, 'tenant').length >= 65)
    at.required('tenant', 'must be a UUID and may not exceed a length of 64 characters');
  else
    for (const pair of registry.split(',')) {
      if (at.isFull) return;
      if (!/^(?:[^:[\]]*|\[[^\]]*\]):[^:]*$/.test(pair)) at.invalid('registry', registry, pairs);
    }
};

const checkFlexOptions: Rule = (source, at) => {
  for (const key of Object.keys(textMap(source, 'options'))) {
    const namespace = `.${(key.split('/', 1)[0] ?? '').toLowerCase()}`;
    if (namespace.endsWith('.kubernetes.io') || namespace.endsWith('.k8s.io'))
      at.invalid(`options[${key}]`, key, 'kubernetes.io and k8s.io namespaces are reserved');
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

const checkAzureUri: Rule = (source, at) => {
  if (!isSet(source, 'kind')) return;
  const uri = text(source, 'diskURI');
  const [start, form] = azureDisks[text(source, 'kind') === 'Managed' ? 'managed' : 'blob'];
  if (!uri.startsWith(start)) at.unsupported('diskURI', uri, [form]);
};

const monitors = required();
const absolutePath = textThat((path) => path.startsWith('/'), 'must be an absolute path');

/** Sources whose secret reference, if they have one, has no namespace or is not validated. */
export const sharedSources = {
  hostPath: facts({ path: required(pathWithoutBacksteps) }),
  gcePersistentDisk: shownAs('persistentDisk', facts({ pdName: required(), partition })),
  awsElasticBlockStore: facts({ volumeID: required(), partition }),
  nfs: facts({ server: required(), path: [required(), absolutePath] }),
  iscsi,
  glusterfs: facts({ endpoints: required(), path: required() }),
  flocker: facts(checkDataset),
  rbd: facts({ monitors, image: required() }),
  cephfs: facts({ monitors }),
  quobyte: facts(checkRegistry, { volume: required() }),
  fc: facts(checkFibreChannel),
  flexVolume: facts({ driver: required() }, checkFlexOptions),
  azureFile: facts({ secretName: required(), shareName: required() }),
  vsphereVolume: facts({ volumePath: required() }),
  photonPersistentDisk: facts({ pdID: required() }),
  portworxVolume: facts({ volumeID: required() }),
  azureDisk: facts({ diskName: required(), diskURI: required() }, checkAzureUri),
  scaleIO: facts({ gateway: required(), system: required(), volumeName: required() }),
};

/** Sources whose secret reference is local in a Pod but has a namespace in a PersistentVolume. */
export const sourcesWithSecret = (secretRef: Fact) => ({
  cinder: facts({ volumeID: required(), secretRef }),
  storageos: facts({
    volumeName: required(dnsLabel),
    volumeNamespace: optional(dnsLabel),
    secretRef,
  }),
});
