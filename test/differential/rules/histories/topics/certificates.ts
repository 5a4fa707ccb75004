// Authenticates with client certificates. Each case has CAs of its own, and varies the traits of
// the certificates, which of them the client presents, and which are in the server's bundle.
import {
  certificateTraits,
  issueCertificate,
} from '../../../../support/certificates/certificate-traits.ts';
import { someOf, sometimes } from '../choices.ts';
import { describeIdentity } from '../identity.ts';

/** Returns another CA with the same subject. */
const twinOf = ({ subject }, issuer) =>
  issueCertificate(subject, ['ca', { keyName: 'twin' }], issuer);
const expiredCopyOf = ({ subject, keyName, keyType }) =>
  issueCertificate(subject, ['ca', 'expired', { keyName, keyType }]);

/** By default, the client presents the intermediate CA, and the bundle has the root. */
const layouts = {
  chain: () => ({}),
  'presented root': ({ root, middle }) => ({ presented: [middle, root] }),
  'reversed chain': ({ root, middle }) => ({ presented: [root, middle] }),
  'missing intermediate': () => ({ presented: [] }),
  'trusted intermediate': ({ middle }) => ({ presented: [], bundle: [middle] }),
  'both trusted': ({ root, middle }) => ({ presented: [], bundle: [root, middle] }),
  'trusted leaf': ({ leaf }) => ({ bundle: [leaf] }),
  'unknown root': ({ root, middle }) => ({ presented: [middle, root], bundle: [] }),
  'only a twin': ({ root, middle }) => ({ presented: [middle, root], bundle: [twinOf(root)] }),
  'twin first': ({ root }) => ({ bundle: [twinOf(root), root] }),
  'twin last': ({ root }) => ({ bundle: [root, twinOf(root)] }),
  'trusted twins': ({ middle }) => ({ presented: [], bundle: [twinOf(middle), middle] }),
  'trusted twin of the intermediate': ({ root, middle }) => ({ bundle: [twinOf(middle), root] }),
  'presented twins': ({ root, middle }) => ({ presented: [twinOf(middle, root), middle] }),
  'expired copy first': ({ root }) => ({ bundle: [expiredCopyOf(root), root] }),
};
const positions = ['leaf', 'middle', 'root'];
const traits = Object.keys(certificateTraits);
const subjects = [
  'O=dev',
  'CN=a,CN=b',
  'O=b,O=a,O=b,OU=c,CN=jürgen',
  'CN=a,UID=7',
  'CN=a,UID=7,UID=8',
  'CN=a,UID=',
  'CN=system:anonymous',
  'O=system:authenticated,CN=a',
  'O=system:unauthenticated,CN=a',
];

function generateCases(random, rounds) {
  const table = [
    ...Object.keys(layouts).map((layout) => ({ layout })),
    ...traits.flatMap((trait) => positions.map((position) => ({ [position]: [trait] }))),
  ];
  const seeded = Array.from({ length: rounds }, () => ({
    layout: random.pick(Object.keys(layouts)),
    ...Object.fromEntries(
      positions.map((position) => [
        position,
        sometimes(random, 0.4, () => someOf(random, 2, traits)),
      ]),
    ),
  }));
  return [
    ...subjects.map((subject) => ({ subject })),
    ...table,
    // OpenSSL rejects this key usage and reports only one error, which must not hide another.
    ...table.map((it) => ({ ...it, leaf: ['keyEncipherment', ...(it.leaf ?? [])] })),
    ...seeded,
  ];
}

/** The bundles and the requests need the same certificates, whose keys do not follow the seed. */
const issued = new Map();

function issueCase(testCase, index) {
  const input = JSON.stringify(testCase);
  const id = `${index} ${input}`;
  if (issued.has(id)) return issued.get(id);
  const { layout = 'chain', subject = 'O=dev,CN=bob' } = testCase;
  const root = issueCertificate(`CN=r${index}`, [
    'ca',
    { keyName: 'root' },
    ...(testCase.root ?? []),
  ]);
  const middle = issueCertificate(
    `CN=m${index}`,
    ['ca', { keyName: 'middle' }, ...(testCase.middle ?? [])],
    root,
  );
  const leaf = issueCertificate(subject, testCase.leaf ?? [], middle);
  const { presented = [middle], bundle = [root] } = layouts[layout]({ root, middle, leaf });
  issued.set(id, { input, bundle, cert: joinPems([leaf, ...presented]), key: leaf.key });
  return issued.get(id);
}

const joinPems = (certificates) => certificates.map(({ cert }) => cert).join('');

const topicFor = (title, bundleFlag, flags) => ({
  title,
  rounds: 40,
  realFlags: flags,
  ourFlags: flags,
  files: (random, rounds) => ({
    [bundleFlag]: joinPems(
      generateCases(random, rounds)
        .map(issueCase)
        .flatMap(({ bundle }) => bundle),
    ),
  }),
  async *run(session, random, rounds) {
    for (const client of generateCases(random, rounds).map(issueCase))
      yield {
        input: client.input,
        lines: await describeIdentity(session, client, { 'X-User': 'ann' }),
      };
  },
});

export const certificateTopics = [
  topicFor('authentication by certificates of users', 'client-ca-file'),
  topicFor('authentication by certificates of proxies', 'requestheader-client-ca-file', {
    'requestheader-username-headers': 'X-User',
  }),
];
