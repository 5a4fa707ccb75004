// Does the work of cert-manager for the set-up manifests: each Certificate becomes a Secret, and the
// CA goes to the webhooks that ask for it (cert-manager.io/docs/concepts/ca-injector).
import { getString, getStrings } from '../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.js';
import { validity } from '../../../apiserver/pki/pki.js';
import { clientConfigsOf } from '../webhooks.js';

const caName = 'frontdesk-cert-manager';
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Returns the Secrets that the objects lack, and sets the CA bundles in the objects themselves. */
export function issueCertificates(objects: readonly KubeObject[]): KubeObject[] {
  const hasSecret = (namespace: string | undefined, name: string): boolean =>
    objects.some(
      ({ kind, metadata }) =>
        kind === 'Secret' && metadata.namespace === namespace && metadata.name === name,
    );
  const certificates = objects.filter(
    (it) =>
      it.kind === 'Certificate' &&
      it.apiVersion.startsWith('cert-manager.io/') &&
      !hasSecret(it.metadata.namespace, getString(it, 'spec', 'secretName')),
  );
  if (certificates.length === 0) return [];
  const period = validity(Date.now(), 90);
  const ca = createCa(caName, period);
  return certificates.map((certificate) => {
    const { namespace = '', name = '' } = certificate.metadata;
    const secretName = getString(certificate, 'spec', 'secretName');
    const commonName = getString(certificate, 'spec', 'commonName') || name;
    const hosts = ['dnsNames', 'ipAddresses'].flatMap((key) =>
      getStrings(certificate, 'spec', key),
    );
    const pair = createServerCertificate(ca, caName, commonName, [...hosts, commonName], period);
    const asksForCa = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
      annotations['cert-manager.io/inject-ca-from'] === `${namespace}/${name}` ||
      annotations['cert-manager.io/inject-ca-from-secret'] === `${namespace}/${secretName}`;
    for (const config of objects.filter(asksForCa).flatMap(clientConfigsOf))
      config['caBundle'] = base64(ca.certificate);
    return {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace, name: secretName },
      type: 'kubernetes.io/tls',
      stringData: { 'tls.crt': pair.certificate, 'tls.key': pair.key, 'ca.crt': ca.certificate },
    };
  });
}
