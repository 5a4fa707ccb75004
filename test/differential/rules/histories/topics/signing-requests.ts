// Requests a certificate from each built-in signer, and authenticates with what it issues.
import { X509Certificate } from 'node:crypto';
import { loadAsn1 } from '../../../../../apiserver/pki/asn1.ts';
import { signers } from '../../../../../controllers/certificates/signers.ts';
import { certificateRequest } from '../../../../support/certificates/certificate-request.ts';
import { someOf } from '../choices.ts';
import { describeIdentity } from '../identity.ts';

const collection = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
const controller = 'certificatesigningrequest-signing-controller';
const commonUsages = ['client auth', 'server auth', 'digital signature', 'key encipherment'];
const node = ['system:node:a', 'system:nodes'];
/** A common name, an organization and host names. */
const subjects = [
  ['bob', 'dev'],
  ['bob', 'system:masters'],
  ['bob', 'system:nodes'],
  node,
  [...node, ['a.example.com']],
];

function generateRequests(random, rounds) {
  const subsets = commonUsages.reduce(
    (smaller, usage) => smaller.flatMap((subset) => [subset, [...subset, usage]]),
    [[]],
  );
  const table = Object.keys(signers).flatMap((signerName) =>
    subsets.map((usages) => ({
      signerName,
      usages,
      subject: signerName.endsWith('serving') ? subjects.at(-1) : node,
    })),
  );
  const seeded = Array.from({ length: rounds }, () => ({
    signerName: random.pick(Object.keys(signers)),
    usages: random.chance(0.7)
      ? [random.pick(['client auth', 'client auth', 'server auth']), 'digital signature']
      : someOf(random, 4, [...commonUsages, 'any', 'cert sign', 'signing']),
    subject: random.pick(subjects),
    expirationSeconds: random.pick([undefined, 599, 600, 86_400, 2_000_000_000]),
  }));
  const lifetimes = [600, 28_799, 28_800, 86_400].map((expirationSeconds) => ({
    ...table[0],
    usages: ['client auth'],
    expirationSeconds,
  }));
  return [...table, ...lifetimes, ...seeded];
}

/** kube-controller-manager ends a certificate with its CA, which lasts a week in these tests. */
const maxComparedSeconds = 6 * 86_400;
const authorityKeyIdentifier = '2.5.29.35';

function describeCertificate(pem) {
  const { raw, subject, validFrom, validTo } = new X509Certificate(pem);
  const seconds = (Date.parse(validTo) - Date.parse(validFrom)) / 1000;
  const { AsnConvert } = loadAsn1('@peculiar/asn1-schema');
  const { extensions } = AsnConvert.parse(
    raw,
    loadAsn1('@peculiar/asn1-x509').Certificate,
  ).tbsCertificate;
  return [
    `subject ${JSON.stringify(subject)}`,
    seconds > maxComparedSeconds ? 'valid for over six days' : `valid for ${seconds} s`,
    ...Array.from(extensions, ({ extnID, critical, extnValue }) => {
      const value =
        extnID === authorityKeyIdentifier ? '<key>' : Buffer.from(extnValue.buffer).toString('hex');
      return `extension ${extnID} ${critical} ${value}`;
    }),
  ];
}

async function describeRequest(session, name, { subject, ...spec }) {
  const { request, key } = certificateRequest(...subject);
  const body = { metadata: { name }, spec: { ...spec, request } };
  const created = await session.send({ method: 'POST', path: collection, body });
  if (created.code !== 201) return [`code ${created.code}`, created.body.message];
  const path = `${collection}/${name}`;
  await session.setUp('PATCH', `${path}/approval`, {
    status: { conditions: [{ type: 'Approved', status: 'True' }] },
  });
  const isDecided = ({ body: { status } }) => status.certificate || status.conditions.length > 1;
  const { certificate, conditions } = (await session.waitFor({ path }, isDecided)).body.status;
  if (certificate === undefined)
    return conditions.slice(1).map(({ type, reason, message }) => `${type} ${reason}: ${message}`);
  const cert = atob(certificate);
  return [...describeCertificate(cert), ...(await describeIdentity(session, { cert, key }))];
}

export const signingRequestTopic = {
  title: 'authentication by certificate signing requests',
  rounds: 30,
  realControllers: [controller],
  ourFlags: { controllers: controller },
  async *run(session, random, rounds) {
    for (const [index, request] of generateRequests(random, rounds).entries())
      yield {
        input: JSON.stringify(request),
        lines: await describeRequest(session, `request-${index}`, request),
      };
  },
};
