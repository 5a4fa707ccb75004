import {
  chainsToBundle,
  parsePemCertificates,
  presentedChainOf,
} from '../../../../apiserver/auth/authentication/certificate-chain.ts';
import {
  clientOf,
  root,
  sibling,
  team,
  validity,
} from '../../../support/certificates/ca-hierarchy.ts';
import { createIntermediate } from '../../../support/certificates/intermediate-ca.ts';

const bob = clientOf(team);
const pems = {
  root: root.certificate,
  team: team.certificate,
  sibling: sibling.certificate,
  bob: bob.cert,
  // The first has the name of a CA but another key, and the second is signed by a client.
  forged: createIntermediate('team', root, validity).certificate,
  eve: clientOf({ certificate: bob.cert, key: bob.key, commonName: 'bob' }, 'eve').cert,
};
const certificatesOf = (names) =>
  parsePemCertificates(
    names
      .split(' ')
      .map((name) => pems[name])
      .join(''),
  );

/** Like Node.js, it links the issuers only on request, and links the last one to itself. */
function socketOf(names) {
  const links = certificatesOf(names).map(({ raw }) => ({ raw }));
  for (const [index, link] of links.entries()) link.issuerCertificate = links[index + 1] ?? link;
  return { getPeerCertificate: (isDetailed) => (isDetailed ? links[0] : { raw: links[0].raw }) };
}

it.each([
  ['bob team root', 3],
  ['root '.repeat(9).trim(), 8],
])('of the chain %s, the first %i are read', (names, count) => {
  expect(presentedChainOf(socketOf(names))).toHaveLength(count);
});

const acceptAny = () => true;

it.each([
  ['bob team', 'sibling root', true],
  ['bob', 'team', true],
  ['bob', 'bob', true],
  ['bob', 'root', false],
  ['bob', 'forged', false],
  ['eve', 'bob', false],
  ['bob team sibling', 'root', true],
  ['bob team sibling', 'sibling', false],
  ['bob forged root', 'root', false],
  ['eve bob team', 'root', false],
  ['bob', 'forged team', true],
  ['', 'root', false],
])('the chain %j leads to the bundle %j: %s', (chain, bundle, expected) => {
  expect(
    chainsToBundle(certificatesOf(chain), certificatesOf(bundle), validity.notBeforeMs, acceptAny),
  ).toBe(expected);
});

it('a CA is trusted only during its validity, including both ends', () => {
  const { notBeforeMs, notAfterMs } = validity;
  const isTrusted = (nowMs) =>
    chainsToBundle(certificatesOf('bob'), certificatesOf('team'), nowMs, acceptAny);
  expect([notBeforeMs - 1, notBeforeMs, notAfterMs, notAfterMs + 1].map(isTrusted)).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

// OpenSSL's own check lets a certificate without a keyUsage extension issue others.
it.each([
  [true, false, true],
  [false, true, true],
  [false, false, false],
])(
  'an anchor without keyUsage that is a CA (%s) or self-signed (%s) can issue: %s',
  (ca, isSelfSigned, expected) => {
    const [anchor] = certificatesOf('team');
    Object.defineProperties(anchor, {
      ca: { value: ca },
      checkIssued: { value: () => isSelfSigned },
    });
    expect(chainsToBundle(certificatesOf('bob'), [anchor], validity.notBeforeMs, acceptAny)).toBe(
      expected,
    );
  },
);
