// Does the work of cert-manager, which does not run in the test cluster, for the manifests that
// install a controller. Each Certificate becomes a Secret
// (https://cert-manager.io/docs/usage/certificate), and the CA goes to the webhooks that ask for it
// (https://cert-manager.io/docs/concepts/ca-injector).
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  getObject,
  getOrCreateObject,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  createCa,
  isSupportedUsage,
  signPublicKey,
  type KeyPair,
} from '../../../apiserver/pki/certificates.ts';
import { validity } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { clientConfigsOf } from '../model/webhooks.ts';

const caName = 'frontdesk-cert-manager';
const validDays = 90;
const defaultUsages = ['digital signature', 'key encipherment'];
/** These fields of a Certificate change its Secret, and are not implemented. */
const ignoredFields = [
  'uris',
  'emailAddresses',
  'otherNames',
  'literalSubject',
  'keystores',
  'additionalOutputFormats',
  'secretTemplate',
];

/** Whether this file does the work for a kind. A single CA takes the place of all issuers. */
export const isEmulatedKind = ({ group, kind }: { group: string; kind: string }): boolean =>
  group === 'cert-manager.io' && ['Certificate', 'Issuer', 'ClusterIssuer'].includes(kind);

const isCertificate = ({ apiVersion, kind }: KubeObject): boolean =>
  kind === 'Certificate' && apiVersion.startsWith('cert-manager.io/');

/**
 * Issues each Certificate among `objects`, and returns the new Secrets. It also changes `objects`:
 * webhooks get their CA bundle, and a Secret that is already there gets the certificate, unless it
 * has one.
 */
export function issueCertificates(objects: readonly KubeObject[]): KubeObject[] {
  const newSecrets: KubeObject[] = [];
  let ca: KeyPair | undefined;
  for (const certificate of objects.filter(isCertificate)) {
    const { namespace = '' } = certificate.metadata;
    const name = getString(certificate, 'spec', 'secretName');
    let secret = objects.find(
      ({ kind, metadata }) =>
        kind === 'Secret' && metadata.namespace === namespace && metadata.name === name,
    );
    if (secret === undefined) {
      const metadata = { namespace, name };
      secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'kubernetes.io/tls' };
      newSecrets.push(secret);
    }
    if (readKey(secret, 'tls.crt') === '') {
      ca ??= createCa(caName, validity(systemTimeMs(), validDays));
      Object.assign(getOrCreateObject(secret, 'stringData'), createSecretData(certificate, ca));
    }
    const caBundle = readKey(secret, 'ca.crt');
    if (caBundle === '') continue;
    for (const object of objects.filter((it) => asksForCa(it, certificate)))
      for (const config of clientConfigsOf(object)) config['caBundle'] = caBundle;
  }
  return newSecrets;
}

/** Returns a value of a Secret's manifest in base64. It is empty if the key is missing. */
function readKey(secret: KubeObject, key: string): string {
  const text = getString(secret, 'stringData', key);
  return text === '' ? getString(secret, 'data', key) : Buffer.from(text).toString('base64');
}

function asksForCa(
  { metadata: { annotations = {} } }: KubeObject,
  certificate: KubeObject,
): boolean {
  const { namespace = '', name = '' } = certificate.metadata;
  const secretName = getString(certificate, 'spec', 'secretName');
  return (
    annotations['cert-manager.io/inject-ca-from'] === `${namespace}/${name}` ||
    annotations['cert-manager.io/inject-ca-from-secret'] === `${namespace}/${secretName}`
  );
}

/**
 * cert-manager's default encoding, which it calls PKCS1, is the traditional one of each key type.
 */
function chooseKeyEncoding(spec: JsonObject, key: KeyObject): 'pkcs1' | 'sec1' | 'pkcs8' {
  if (getString(spec, 'privateKey', 'encoding') === 'PKCS8') return 'pkcs8';
  if (key.asymmetricKeyType === 'rsa') return 'pkcs1';
  return key.asymmetricKeyType === 'ec' ? 'sec1' : 'pkcs8';
}

function createSecretData(certificate: KubeObject, ca: KeyPair): Record<string, string> {
  const spec = getObject(certificate, 'spec') ?? {};
  const commonName = getString(spec, 'commonName');
  const ipAddresses = getStrings(spec, 'ipAddresses');
  const invalid = ipAddresses.find((address) => isIP(address) === 0);
  if (invalid !== undefined)
    throw new Error(
      `Certificate ${certificate.metadata.name ?? ''}: ${stringifyJson(invalid)} in spec.ipAddresses is not an IP address`,
    );
  const usages = getStrings(spec, 'usages');
  const { publicKey, privateKey } = keyPairOf(certificate);
  const key = privateKey.export({ format: 'pem', type: chooseKeyEncoding(spec, privateKey) });
  const signed = signPublicKey(ca, {
    subject: { commonName, organizations: getStrings(spec, 'subject', 'organizations') },
    dnsNames: getStrings(spec, 'dnsNames'),
    ipAddresses,
    publicKey: publicKey.export({ format: 'der', type: 'spki' }),
    usages: usages.length > 0 ? usages : defaultUsages,
    isCa: spec['isCA'] === true,
    validity: validity(systemTimeMs(), validDays),
  });
  return { 'tls.crt': signed, 'tls.key': key, 'ca.crt': ca.certificate };
}

interface KeyObjects {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

/** All runs share a Certificate's key, because generating an RSA key can take a second. */
const keyPairs = new Map<string, KeyObjects>();

function keyPairOf(certificate: KubeObject): KeyObjects {
  const options = getObject(certificate, 'spec', 'privateKey') ?? {};
  const id = stringifyJson([certificate.metadata.namespace, certificate.metadata.name, options]);
  return getOrCompute(keyPairs, id, () => generateKeyPair(options));
}

/** The first size of each algorithm is its default. */
const rsaSizes = [2048, 3072, 4096, 8192] as const;
const ecdsaSizes = [256, 384, 521] as const;

function generateKeyPair(options: JsonObject): KeyObjects {
  const chooseSize = (sizes: readonly [number, ...number[]]): number =>
    sizes.find((size) => size === options['size']) ?? sizes[0];
  switch (getString(options, 'algorithm')) {
    case 'ECDSA':
      return generateKeyPairSync('ec', { namedCurve: `P-${chooseSize(ecdsaSizes)}` });
    case 'Ed25519':
      return generateKeyPairSync('ed25519');
    default:
      return generateKeyPairSync('rsa', { modulusLength: chooseSize(rsaSizes) });
  }
}

/** Returns a line for each Certificate that asks for something that its Secret does not get. */
export function findCertificateLimits(objects: readonly KubeObject[]): string[] {
  return objects.filter(isCertificate).flatMap((certificate) => {
    const spec = getObject(certificate, 'spec') ?? {};
    const unsupportedUsages = getStrings(spec, 'usages').filter(
      (usage) => !isSupportedUsage(usage),
    );
    const ignored = [
      ...ignoredFields.filter((field) => spec[field] !== undefined),
      ...unsupportedUsages.map((usage) => `the usage "${usage}"`),
    ];
    if (ignored.length === 0) return [];
    return `Certificate ${certificate.metadata.name ?? ''} is issued without ${ignored.join(', ')}`;
  });
}
