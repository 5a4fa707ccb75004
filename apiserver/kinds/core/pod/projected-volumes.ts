// Validates projected volumes. Their sources share one directory, so paths must be unique.
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import { invalid } from '../../../apimachinery/validation/field-error.ts';
import { validateDns1123Subdomain } from '../../../apimachinery/validation/names.ts';
import {
  reportLevelsUp,
  type FieldValidator,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { describeConflict } from '../../validation/union-validators.ts';
import { getObject, getObjects, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { signerName } from '../../validation/signer-name.ts';
import {
  atLeast,
  atMost,
  stringFormat,
  labelSelector,
  alwaysInvalid,
  oneOf,
} from '../../validation/value-validators.ts';
import { lifetimeRange, userAnnotations } from '../../certificates/pod-certificate-request.ts';
import { localPath } from './paths.ts';
import { downwardFile, fileMode, keyToPath } from './volume-files.ts';

interface ProjectionScope {
  /** The field path of the volume, on which path conflicts are reported. */
  readonly volume: string;
  readonly usedPaths: Set<string>;
}

function reservePath(
  path: string,
  reportedValue: string,
  { errors, scope }: ValidationContext<ProjectionScope>,
): void {
  if (path === '') return;
  if (scope.usedPaths.has(path))
    errors.push(invalid(scope.volume, reportedValue, 'conflicting duplicate paths'));
  scope.usedPaths.add(path);
}

const uniquePath: FieldValidator<ProjectionScope> = (value, ctx) => {
  const path = stringOrEmpty(value);
  reservePath(path, path, ctx);
};

/** Validates a Secret or ConfigMap projection. */
const keyedFiles = objectValidator<ProjectionScope>({ name: mustBeNonEmpty() }, (source, ctx) => {
  ctx.each('items', getObjects(source, 'items'), (item) => {
    keyToPath(item, ctx);
    reservePath(getString(item, 'path'), getString(source, 'name'), ctx);
  });
});

const minTokenSeconds = 600;
const maxTokenSeconds = 2 ** 32;

const serviceAccountToken = objectValidator(
  {
    expirationSeconds: [
      atLeast(minTokenSeconds, 'may not specify a duration less than 10 minutes'),
      atMost(maxTokenSeconds, 'may not specify a duration larger than 2^32 seconds'),
    ],
  },
  // kube-apiserver reports these errors at `projected.path`, without the source.
  reportLevelsUp(3, objectValidator({ path: mustBeNonEmpty(localPath) })),
);

const namedBundle = objectValidator({
  name: [
    mustBeNonEmpty('must be a valid object name'),
    // The name of a signer's bundle starts with the signer name, which ends in a colon.
    stringFormat((name) =>
      validateDns1123Subdomain(name.slice(name.lastIndexOf(':') + 1)).map(
        (detail) => `not a valid clustertrustbundlename: ${detail}`,
      ),
    ),
  ],
  labelSelector: ifSet(alwaysInvalid('labelSelector must be unset if name is specified')),
});
const signedBundle = objectValidator({
  signerName: [mustBeNonEmpty('must be a valid signer name'), signerName],
  labelSelector,
});

const checkBundle: ObjectValidator = (bundle, ctx) => {
  const isNamed = isSet(bundle, 'name');
  const isSigned = isSet(bundle, 'signerName');
  if (isNamed && isSigned) ctx.invalid('', bundle, 'only one of name and signerName may be used');
  else if (isNamed) namedBundle(bundle, ctx);
  else if (isSigned) signedBundle(bundle, ctx);
  else ctx.required('', 'either name or signerName must be specified');
};

const certificateFile = ifNonEmpty(localPath, uniquePath);

const podCertificate = objectValidator<ProjectionScope>(
  {
    signerName,
    keyType: oneOf('RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519'),
    userAnnotations,
  },
  (certificate, ctx) => {
    const { min, max } = lifetimeRange(certificate);
    const lifetime = ifSet(
      atLeast(min, `if provided, maxExpirationSeconds must be >= ${min}`),
      atMost(max, `if provided, maxExpirationSeconds must be <= ${max}`),
    );
    ctx.check('maxExpirationSeconds', certificate['maxExpirationSeconds'], lifetime);
    const fields = ['credentialBundlePath', 'keyPath', 'certificateChainPath'];
    if (fields.every((field) => getString(certificate, field) === ''))
      ctx.required(
        '',
        'specify at least one of credentialBundlePath, keyPath, and certificateChainPath',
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
  downwardAPI: objectValidator<ProjectionScope>({
    items: eachItem(reportLevelsUp(2, objectValidator(downwardFile, { path: uniquePath }))),
  }),
  serviceAccountToken,
  clusterTrustBundle: objectValidator<ProjectionScope>(checkBundle, {
    path: [mustBeNonEmpty(), localPath, uniquePath],
  }),
  podCertificate,
};

const projection = objectValidator<ProjectionScope>(sources, (source, ctx) => {
  const kinds = Object.keys(sources).filter((kind) => getObject(source, kind) !== undefined);
  if (kinds.length > 1)
    ctx.forbidden(
      '',
      'may not specify more than 1 volume type per source',
      describeConflict(kinds),
    );
});

const projections = eachItem(projection);

export const projectedVolume = objectValidator({ defaultMode: fileMode }, (volume, ctx) => {
  const directory = { volume: ctx.path(), usedPaths: new Set<string>() };
  ctx.withScope(directory).check('sources', volume['sources'], projections);
});
