// Strategy for PodCertificateRequest (KEP-4317), with which a kubelet asks a signer for a Pod's
// certificate. The spec is immutable, and the signer writes the status once.
import { createPublicKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { isSameKey } from '../../../runtime/collections/is-same-key.ts';
import {
  getInt,
  getObject,
  getObjects,
  getString,
  isSet,
  decodedEqual,
  asStringMap,
} from '../../apimachinery/field-accessors.ts';
import { stringOrEmpty, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { pemBlocks } from '../../apimachinery/pem.ts';
import { isCertificateRequest, parseDerCsr } from '../../pki/csr.ts';
import { column, labelsCell, nameColumn } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { parseCertificate } from '../validation/certificate-data.ts';
import { defaults } from '../validation/defaults.ts';
import { metaConditions } from '../validation/meta-conditions.ts';
import { signerName } from '../validation/signer-name.ts';
import { isConditionTrue, withStatus } from '../validation/status.ts';
import type { ValidationContext } from '../validation/validation-context.ts';
import {
  createUpdateValidator,
  createValidator,
  evenIfUnset,
  ifNonEmpty,
  immutable,
  objectValidator,
  shortCircuit,
  skipsAbsent,
  type FieldValidator,
  type ObjectValidator,
  mustBeNonEmpty,
  stopAtFirstError,
} from '../validation/validators.ts';
import {
  between,
  maxBytes,
  stringWhere,
  subdomain,
  qualifiedName,
} from '../validation/value-validators.ts';
import { validateAnnotationsSize } from '../../apimachinery/validation/object-meta.ts';
import { isEmailAddress } from '../../schema/structural/value-validation/formats.ts';

const hourSeconds = 3600;
const daySeconds = 24 * hourSeconds;

/** Returns the bounds of `maxExpirationSeconds` in a request's spec or in a projection. */
export function lifetimeRange(spec: JsonObject): { readonly min: number; readonly max: number } {
  const isBuiltInSigner = /^(?:[^/]+\.)?kubernetes\.io\//.test(getString(spec, 'signerName'));
  return { min: hourSeconds, max: isBuiltInSigner ? daySeconds : 91 * daySeconds };
}

const domainPrefixedKey = mustBeNonEmpty(
  stopAtFirstError(
    qualifiedName,
    stringWhere(
      (key) => key.includes('/'),
      'must be a domain-prefixed key (such as "acme.io/foo")',
    ),
  ),
);

/** These are validated like the annotations of an object, but each key needs a domain. */
export const userAnnotations = skipsAbsent((value, ctx) => {
  const entries = asStringMap(value);
  for (const key of Object.keys(entries)) domainPrefixedKey(key.toLowerCase(), ctx);
  ctx.errors.push(...validateAnnotationsSize(entries, ctx.path()));
});

/** Returns undefined unless the value is a Base64-encoded CSR that is signed by its own key. */
function requestedKey(stub: string): KeyObject | undefined {
  const csr = parseDerCsr(Buffer.from(stub, 'base64'));
  return csr && createPublicKey({ key: csr.publicKey, format: 'der', type: 'spki' });
}

const curves = ['prime256v1', 'secp384r1', 'secp521r1'];
const maxStubBytes = 10 * 1024;

const checkRequestedKey = (key: KeyObject, ctx: ValidationContext): void => {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  if (modulusLength !== undefined && modulusLength !== 3072 && modulusLength !== 4096)
    ctx.invalid('', `${modulusLength}-bit modulus`, 'RSA keys must have modulus size 3072 or 4096');
  else if (namedCurve !== undefined && !curves.includes(namedCurve))
    ctx.invalid('', namedCurve, 'elliptic public keys must use curve P256, P384, or P521');
};

const stubRequest: FieldValidator = (value, ctx) => {
  const der = Buffer.from(stringOrEmpty(value), 'base64');
  if (der.length > maxStubBytes) {
    ctx.tooLong('', maxStubBytes);
    return;
  }
  const key = requestedKey(stringOrEmpty(value));
  if (key !== undefined) checkRequestedKey(key, ctx);
  else if (isCertificateRequest(der)) ctx.invalidWithoutValue('', 'invalid signature');
  else ctx.invalidWithoutValue('', 'must be a valid PKCS#10 CSR');
};

/** The message also names the fields that only earlier API versions have. */
const checkHasStub: ObjectValidator = (spec, ctx) => {
  if (getString(spec, 'stubPKCS10Request') !== '') return;
  const detail =
    'exactly one of (stubPKCS10Request) or (pkixPublicKey, proofOfPossession) must be set';
  ctx.invalidWithoutValue('', detail, { origin: 'incomplete' });
};

const uid = [stringWhere((text) => text !== '', 'must not be empty'), maxBytes(128)];

const spec = objectValidator(
  {
    signerName,
    podName: subdomain,
    podUID: uid,
    serviceAccountName: subdomain,
    serviceAccountUID: uid,
    nodeName: subdomain,
    nodeUID: uid,
    unverifiedUserAnnotations: userAnnotations,
    stubPKCS10Request: ifNonEmpty(stubRequest),
  },
  checkHasStub,
  (spec, ctx) => {
    const { min, max } = lifetimeRange(spec);
    const lifetime = between(min, max, `must be in the range [${min}, ${max}]`);
    ctx.check('maxExpirationSeconds', spec['maxExpirationSeconds'], lifetime);
  },
);

const finalStates = ['Issued', 'Denied', 'Failed'];
const certificateFields = ['certificateChain', 'notBefore', 'beginRefreshAt', 'notAfter'];

const stateOf = (request: JsonObject): string =>
  finalStates.find((type) => isConditionTrue(request, type)) ?? 'Pending';

const checkConditions: ObjectValidator<KubeObject> = (request, ctx) => {
  const conditions = getObjects(request, 'status', 'conditions');
  for (const [index, condition] of conditions.entries()) {
    // kube-apiserver's path has a dot before the index.
    const field = `status.conditions.[${index}]`;
    const type = getString(condition, 'type');
    const status = getString(condition, 'status');
    if (!finalStates.includes(type)) ctx.unsupported(`${field}.type`, type, finalStates);
    else if (status !== 'True') ctx.unsupported(`${field}.status`, status, ['True']);
    else if (index > 0)
      ctx.invalid(
        `${field}.type`,
        type,
        'There may be at most one condition with type "Issued", "Denied", or "Failed"',
      );
  }
  ctx.check('status.conditions', [...conditions], metaConditions);
};

const checkTransition: ObjectValidator<KubeObject> = (request, ctx) => {
  const status = getObject(request, 'status') ?? {};
  if (decodedEqual(status, getObject(ctx.old, 'status') ?? {})) return;
  const reject = (detail: string): void => {
    ctx.invalidWithoutValue('status', detail);
  };
  const state = stateOf(request);
  if (stateOf(ctx.old) !== 'Pending')
    reject('immutable after PodCertificateRequest is issued, denied, or failed');
  else if (state === 'Pending')
    reject('status is immutable unless transitioning to "Issued", "Denied", or "Failed"');
  else if (state === 'Issued') checkCertificate(request, status, ctx);
  else if (certificateFields.some((field) => isSet(status, field)))
    reject(
      'non-condition status fields must be empty when denying or failing the PodCertificateRequest',
    );
};

/** Returns the leaf's alternative names of one type. Node.js quotes an unusual name as JSON. */
const alternativeNames = (leaf: X509Certificate, type: 'DNS' | 'email'): string[] =>
  (leaf.subjectAltName ?? '')
    .split(', ')
    .filter((entry) => entry.startsWith(`${type}:`))
    .map((entry) => entry.slice(`${type}:`.length))
    .map((name) => (name.startsWith('"') ? String(JSON.parse(name)) : name));

function checkAlternativeNames(leaf: X509Certificate, ctx: ValidationContext): void {
  const reject = (name: string, detail: string): void => {
    ctx.invalid('status.certificateChain', name, detail);
  };
  for (const name of alternativeNames(leaf, 'DNS')) {
    if (name === '') reject(name, 'leaf certificate should not contain empty DNSName');
    if (name.includes('..')) reject(name, "leaf certificate's DNSName should not contain '..'");
    if (name.startsWith('.') || name.endsWith('.'))
      reject(name, "leaf certificate's DNSName should not start or end with '.'");
  }
  for (const address of alternativeNames(leaf, 'email'))
    if (!isEmailAddress(address))
      reject(address, 'leaf certificate should not contain invalid EmailAddress');
}

const maxChainBytes = 100 * 1024;

function checkCertificate(request: JsonObject, status: JsonObject, ctx: ValidationContext): void {
  const field = 'status.certificateChain';
  const chain = getString(status, 'certificateChain');
  if (Buffer.byteLength(chain) > maxChainBytes) {
    ctx.tooLong(field, maxChainBytes);
    return;
  }
  const blocks = [...pemBlocks(chain)];
  const [leaf, ...others] = blocks.map(({ text }) => parseCertificate(text));
  const key = requestedKey(getString(request, 'spec', 'stubPKCS10Request'));
  if (blocks.length === 0)
    ctx.invalid(field, chain, 'issued certificate chain must contain at least one certificate');
  else if (blocks.some(({ label }) => label !== 'CERTIFICATE'))
    ctx.invalid(
      field,
      chain,
      'issued certificate chain must consist entirely of CERTIFICATE PEM blocks',
    );
  else if (leaf === undefined)
    ctx.invalid(field, chain, 'leaf certificate does not parse as valid X.509');
  else if (others.includes(undefined))
    ctx.invalid(field, chain, 'intermediate certificate does not parse as valid X.509');
  else if (key === undefined || !isSameKey(key, leaf.publicKey))
    ctx.invalid(field, chain, 'leaf certificate was not issued to the requested public key');
  else {
    checkAlternativeNames(leaf, ctx);
    const validity = { fromMs: Date.parse(leaf.validFrom), toMs: Date.parse(leaf.validTo) };
    checkTimes(status, validity, getInt(request, 'spec', 'maxExpirationSeconds'), ctx);
  }
}

/** The least time between `beginRefreshAt` and each end of the certificate's validity. */
const refreshMarginMs = 10 * 60_000;

function checkTimes(
  status: JsonObject,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
  maxSeconds: number,
  ctx: ValidationContext,
): void {
  const check = (field: string, isValid: (timeMs: number) => boolean, detail: string): void => {
    const time = getString(status, field);
    if (time !== '' && !isValid(Date.parse(time))) ctx.invalid(`status.${field}`, time, detail);
  };
  for (const field of ['notBefore', 'notAfter'])
    if (!isSet(status, field))
      ctx.required(`status.${field}`, 'must be present and consistent with the issued certificate');
  if (!isSet(status, 'beginRefreshAt'))
    ctx.required(
      'status.beginRefreshAt',
      'must be present and in the range [notbefore+10min, notafter-10min]',
    );
  const encoded = 'time encoded in the leaf certificate';
  check('notBefore', (ms) => ms === fromMs, `must be set to the NotBefore ${encoded}`);
  check('notAfter', (ms) => ms === toMs, `must be set to the NotAfter ${encoded}`);

  const seconds = (toMs - fromMs) / 1000;
  const rejectLifetime = (bound: string): void => {
    // kube-apiserver prints the duration in nanoseconds.
    const detail = `leaf certificate lifetime must be ${bound}`;
    ctx.invalid('status.certificateChain', seconds * 1e9, detail);
  };
  if (seconds < hourSeconds) rejectLifetime('>= 1 hour');
  if (seconds > maxSeconds) rejectLifetime(`<= spec.maxExpirationSeconds (${maxSeconds})`);

  const margin = 'must be at least 10 minutes';
  const earliestMs = fromMs + refreshMarginMs;
  const latestMs = toMs - refreshMarginMs;
  check('beginRefreshAt', (ms) => ms >= earliestMs, `${margin} after status.notBefore`);
  check('beginRefreshAt', (ms) => ms <= latestMs, `${margin} before status.notAfter`);
}

export const podCertificateRequest: Kind = {
  columns: [
    nameColumn,
    column('PodName', 'Pod that mounts the certificate.', 'spec.podName'),
    column('ServiceAccountName', 'ServiceAccount of the Pod.', 'spec.serviceAccountName'),
    column('NodeName', 'Node of the Pod.', 'spec.nodeName'),
    column('SignerName', 'Name of the requested signer.', 'spec.signerName'),
    column('State', 'Pending, Issued, Denied or Failed.', stateOf),
    column(
      'UnverifiedUserAnnotations',
      'Annotations that the Pod passes to the signer.',
      labelsCell('spec.unverifiedUserAnnotations'),
    ),
  ],
  selectableFields: {
    'spec.signerName': { whenUnset: '' },
    'spec.podName': { whenUnset: '' },
    'spec.nodeName': { whenUnset: '' },
  },

  applyDefaults: defaults({ spec: defaults({ maxExpirationSeconds: daySeconds }) }),
  ...withStatus(),
  validateCreate: createValidator({ spec: evenIfUnset(spec) }),
  validateUpdate: immutable('spec'),
  validateStatusUpdate: createUpdateValidator(
    shortCircuit({ rule: checkConditions, stopsOnError: true }, { rule: checkTransition }),
  ),
  allowUnconditionalUpdate: false,
};
