// Validates projected volumes. Their sources share one directory, so paths must be unique.
import { invalid } from '../../../apimachinery/validation/field-error.js';
import { isDns1123Subdomain } from '../../../apimachinery/validation/names.js';
import {
  above,
  type Fact,
  facts,
  given,
  list,
  optional,
  required,
  type Rule,
} from '../../validation/validators.js';
import { asText, child, children, isSet, text } from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { signerName } from '../../validation/signer-name.js';
import {
  atLeast,
  atMost,
  format,
  labelSelector,
  refused,
} from '../../validation/value-validators.js';
import { localPath } from './paths.js';
import { downwardFile, fileMode, keyToPath } from './volume-files.js';

interface Directory {
  /** The field path of the volume, on which path conflicts are reported. */
  readonly volume: string;
  readonly taken: Set<string>;
}

function takePath(path: string, shown: string, { errors, scope }: Place<Directory>): void {
  if (path === '') return;
  if (scope.taken.has(path))
    errors.push(invalid(scope.volume, shown, 'conflicting duplicate paths'));
  scope.taken.add(path);
}

const ownPath: Fact<Directory> = (value, at) => {
  const path = asText(value);
  takePath(path, path, at);
};

/** Validates a Secret or ConfigMap projection. */
const keyedFiles = facts<Directory>({ name: required() }, (source, at) => {
  at.each('items', children(source, 'items'), (item) => {
    keyToPath(item, at);
    takePath(text(item, 'path'), text(source, 'name'), at);
  });
});

const tokenSecondsMin = 600;
const tokenSecondsMax = 2 ** 32;

const serviceAccountToken = facts(
  {
    expirationSeconds: [
      atLeast(tokenSecondsMin, 'may not specify a duration less than 10 minutes'),
      atMost(tokenSecondsMax, 'may not specify a duration larger than 2^32 seconds'),
    ],
  },
  above(3, facts({ path: required(localPath) })),
);

const namedBundle = facts({
  name: required(
    'must be a valid object name',
    format((name) => (name.includes(':') ? [] : isDns1123Subdomain(name))),
  ),
  labelSelector: given(refused('labelSelector must be unset if name is specified')),
});
const signedBundle = facts({
  signerName: [required('must be a valid signer name'), signerName],
  labelSelector,
});

const checkBundle: Rule = (bundle, at) => {
  const isNamed = isSet(bundle, 'name');
  const isSigned = isSet(bundle, 'signerName');
  if (isNamed && isSigned) at.invalid('', bundle, 'only one of name and signerName may be used');
  else if (isNamed) namedBundle(bundle, at);
  else if (isSigned) signedBundle(bundle, at);
  else at.required('', 'either name or signerName must be specified');
};

const certificateFile = optional(localPath, ownPath);

const podCertificate = facts<Directory>(
  { signerName },
  (certificate, at) => {
    const fields = ['credentialBundlePath', 'keyPath', 'certificateChainPath'];
    if (fields.every((field) => text(certificate, field) === ''))
      at.required(
        '',
        'specify at least one of `keyPath`, `certificateChainPath`, or `credentialBundlePath`',
      );
  },
  {
    credentialBundlePath: certificateFile,
    keyPath: certificateFile,
    certificateChainPath: certificateFile,
  },
);

const sources = {
  secret: keyedFiles,
  configMap: keyedFiles,
  downwardAPI: facts<Directory>({ items: list(above(2, facts(downwardFile, { path: ownPath }))) }),
  serviceAccountToken,
  clusterTrustBundle: facts<Directory>(checkBundle, { path: [required(), localPath, ownPath] }),
  podCertificate,
};

const projection = facts<Directory>(sources, (source, at) => {
  const kinds = Object.keys(sources).filter((kind) => child(source, kind) !== undefined);
  if (kinds.length > 1) at.forbidden('', 'may not specify more than 1 volume type per source');
});

const projections = list(projection);

export const projectedVolume = facts({ defaultMode: fileMode }, (volume, at) => {
  const directory = { volume: at.path(), taken: new Set<string>() };
  at.with(directory).check('sources', volume['sources'], projections);
});
