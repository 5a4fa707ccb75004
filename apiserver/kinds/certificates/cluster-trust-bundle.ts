// Strategy for ClusterTrustBundle (KEP-3257), a set of trust anchors that Pods can mount. A bundle
// may belong to a signer, and the ClusterTrustBundleAttest admission plugin checks who writes it.
import { append } from '../../../runtime/collections/collections.ts';
import { getString } from '../../apimachinery/field-accessors.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { pemBlocks } from '../../apimachinery/pem.ts';
import { invalid, type FieldError } from '../../apimachinery/validation/field-error.ts';
import { checkName } from '../../apimachinery/validation/names.ts';
import { column, nameColumn, stringCell } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { parseCertificate } from '../validation/certificate-data.ts';
import { signerName } from '../validation/signer-name.ts';
import {
  createValidator,
  ifNonEmpty,
  immutable,
  type ObjectValidator,
} from '../validation/validators.ts';
import { maxBytes } from '../validation/value-validators.ts';

const maxBundleBytes = 1024 * 1024;

/** Returns the prefix of the names of a signer's bundles, such as `example.com:signer:`. */
export const bundleNamePrefix = (signer: string): string => `${signer.replaceAll('/', ':')}:`;

function nameProblems(name: string, signer: string, isPrefix: boolean): readonly string[] {
  if (signer === '')
    return name.includes(':')
      ? ['ClusterTrustBundle without signer name must not have ":" in its name']
      : checkName(name, 'dns-subdomain', isPrefix);
  const prefix = bundleNamePrefix(signer);
  return name.startsWith(prefix)
    ? checkName(name.slice(prefix.length), 'dns-subdomain', isPrefix)
    : [`ClusterTrustBundle for signerName ${signer} must be named with prefix ${prefix}`];
}

const checkNames: ObjectValidator = (bundle, ctx) => {
  const signer = getString(bundle, 'spec', 'signerName');
  for (const field of ['generateName', 'name']) {
    const name = getString(bundle, 'metadata', field);
    if (name === '') continue;
    for (const detail of nameProblems(name, signer, field === 'generateName'))
      ctx.invalid(`metadata.${field}`, name, detail);
  }
};

/** Yields after each certificate, because a bundle can have a thousand of them. */
function* findAnchorProblems(pem: string): Incremental<string[]> {
  const problems: string[] = [];
  const indicesByContent = new Map<string, number[]>();
  const blocks = [...pemBlocks(pem)];
  for (const [index, { label, hasHeaders, content, text }] of blocks.entries()) {
    yield;
    const certificate = parseCertificate(text);
    if (label !== 'CERTIFICATE') problems.push(`entry ${index} has bad block type: ${label}`);
    else if (hasHeaders) problems.push(`entry ${index} has PEM block headers`);
    else if (certificate === undefined) problems.push(`entry ${index} does not parse as X.509`);
    else if (!certificate.ca) problems.push(`entry ${index} does not have the CA bit set`);
    else append(indicesByContent, content, index);
  }
  if (blocks.length === 0) problems.push('at least one trust anchor must be provided');
  for (const indices of indicesByContent.values())
    if (indices.length > 1)
      problems.push(`duplicate trust anchor (indices [${indices.join(' ')}])`);
  return problems;
}

function* validateAnchors(
  bundle: KubeObject,
  old: KubeObject | undefined,
): Incremental<FieldError[]> {
  const pem = getString(bundle, 'spec', 'trustBundle');
  const isUnchanged = old !== undefined && pem === getString(old, 'spec', 'trustBundle');
  if (isUnchanged || pem.length > maxBundleBytes) return [];
  const problems = yield* findAnchorProblems(pem);
  return problems.map((detail) => invalid('spec.trustBundle', '<value omitted>', detail));
}

export const clusterTrustBundle: Kind = {
  columns: [
    nameColumn,
    column('SignerName', 'Signer of the bundle.', stringCell('spec.signerName', '<none>')),
  ],
  selectableFields: { 'spec.signerName': { whenUnset: '' } },

  nameFormat: 'path-segment',
  validate: createValidator(checkNames, {
    spec: { signerName: ifNonEmpty(signerName), trustBundle: maxBytes(maxBundleBytes) },
  }),
  validateCel: validateAnchors,
  validateUpdate: immutable('spec.signerName'),
  allowUnconditionalUpdate: false,
};
