// Authenticates through a front proxy, on a server for each subset of its flags.
import assert from 'node:assert/strict';
import { frontProxyFlags } from '../../../../../cluster/flags/request-header-flags.ts';
import { issueCertificate } from '../../../../support/certificates/certificate-traits.ts';
import { someOf } from '../choices.ts';
import { describeIdentity } from '../identity.ts';

const caFlag = 'requestheader-client-ca-file';
const values = {
  'requestheader-allowed-names': 'proxy',
  'requestheader-username-headers': 'X-User,X-Login',
  // kube-apiserver requires the standard name in this list.
  'requestheader-uid-headers': 'X-Id,X-Remote-Uid',
  'requestheader-group-headers': 'X-Group,X-Team',
  'requestheader-extra-headers-prefix': 'X-Extra-,X-More-',
};
assert.deepEqual([caFlag, ...Object.keys(values)], Object.keys(frontProxyFlags));

const [proxyCa, userCa, unknownCa] = ['proxies', 'users', 'unknown'].map((name) =>
  issueCertificate(`CN=${name}`, ['ca']),
);
const clients = {
  proxy: issueCertificate('CN=proxy', [], proxyCa),
  'another proxy': issueCertificate('CN=other', [], proxyCa),
  user: issueCertificate('CN=proxy', [], userCa),
  stranger: issueCertificate('CN=proxy', [], unknownCa),
  'no certificate': {},
};

const headerNames = [
  ...[
    'User',
    'Login',
    'Id',
    'Group',
    'Team',
    'Extra-Scope',
    'More-Scope',
    'Extra-A%2fB',
    'Extra-%zz',
  ],
  ...['Remote-User', 'Remote-Uid', 'Remote-Group', 'Remote-Extra-Scope'],
].map((name) => `X-${name}`);
const headerValues = [
  'ann',
  'ben',
  'a, b',
  '',
  ['ann', 'ben'],
  ['', 'ben'],
  'system:authenticated',
  'system:unauthenticated',
  'system:anonymous',
];

async function* run(session, random, rounds) {
  const observe = async (client, headers) => ({
    input: `${client} sends ${JSON.stringify(headers)}`,
    lines: await describeIdentity(session, clients[client], headers),
  });
  for (const client of Object.keys(clients))
    yield observe(client, Object.fromEntries(headerNames.map((name) => [name, name])));
  yield observe('proxy', { 'X-User': ['', 'ann'], 'X-Login': 'ben', 'X-Id': ['', '7'] });
  for (let round = 0; round < rounds; round++) {
    const names = [
      random.pick(['X-User', 'X-Login', 'X-Remote-User']),
      ...someOf(random, 10, headerNames),
    ];
    const headers = Object.fromEntries(names.map((name) => [name, random.pick(headerValues)]));
    if (random.chance(0.3)) headers.Authorization = `Bearer ${random.pick(['valid', 'wrong'])}`;
    yield observe(random.chance(0.7) ? 'proxy' : random.pick(Object.keys(clients)), headers);
  }
}

function topicFor(names) {
  const flags = Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name)));
  return {
    title: `authentication by a front proxy with ${names.map((name) => name.replace('requestheader-', '')).join(', ')}`,
    rounds: names.length > Object.keys(values).length ? 80 : 4,
    realFlags: flags,
    ourFlags: flags,
    files: () => ({
      'client-ca-file': userCa.cert,
      'token-auth-file': 'valid,token-user,1',
      ...(names.includes(caFlag) && { [caFlag]: proxyCa.cert }),
    }),
    run,
  };
}

const subsets = Object.keys(values).reduce(
  (smaller, name) => smaller.flatMap((subset) => [subset, [...subset, name]]),
  [[caFlag]],
);

// Without the CA, no other flag has an effect, so one server with all of them covers those subsets.
export const frontProxyTopics = [...subsets, Object.keys(values)].map(topicFor);
