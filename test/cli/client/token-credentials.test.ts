import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:https';
import { issueMemberCertificate } from '../../../apiserver/pki/member-certificate.ts';
import { readJoinToken, TokenCredentials } from '../../../cli/client/token-credentials.ts';
import { createJoinToken, parseJoinToken } from '../../../cluster/server/certs/join-token.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { createClusterCa, issueNonMembers } from '../../support/certificates/cluster-ca.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

const ca = createClusterCa();
const token = createJoinToken(ca, '127.0.0.1:6443', systemTimeMs());

it.each([
  ['LF', `${token}\n`],
  ['CRLF and blanks', ` \t${token} \r\n\r\n`],
  ['a BOM', `\ufeff${token}\r\n`],
  ['quotes', `"${token}" \r\n`],
  ['a wrapped line', `${token.slice(0, 80)}\r\n${token.slice(80)}`],
  ['UTF-16LE', Buffer.from(`\ufeff${token}\r\n`, 'utf16le')],
  ['UTF-16BE', Buffer.from(`\ufeff${token}\r\n`, 'utf16le').swap16()],
  ['UTF-16LE without a BOM', Buffer.from(`${token}\r\n`, 'utf16le')],
])('--join reads a token with %s', async (_, content) => {
  useFiles({});
  fs.writeFileSync('token', content);
  expect((await readJoinToken('token')).text).toBe(token);
  if (typeof content === 'string') expect((await readJoinToken(content)).text).toBe(token);
});

it.each([token.slice(0, -1), token.slice(1), token + token])(
  '--join refuses an incomplete token without printing it (%#)',
  async (value) => {
    await expect(readJoinToken(value)).rejects.toThrow(
      /^--join: the value is not one complete token\. [^.]*$/,
    );
  },
);

it('--join takes any other value for a kubeconfig', async () => {
  useFiles({ kubeconfig: 'kind: Config' });
  expect(await readJoinToken('kubeconfig')).toBeUndefined();
  expect(await readJoinToken('missing')).toBeUndefined();
});

/** Resolves to the outcome of a request for the CA, and the credentials that the server has seen. */
async function requestCaFrom({ certificate, key }) {
  const seen = [];
  const server = createServer({ cert: certificate, key }, (request, response) => {
    seen.push(request.headers.authorization);
    response.end(JSON.stringify(ca));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const text = createJoinToken(ca, `127.0.0.1:${server.address().port}`, systemTimeMs());
  const credentials = new TokenCredentials(
    parseJoinToken(text),
    'unused',
    new AbortController().signal,
  );
  return { text, seen, outcome: await credentials.requestCa().catch((error) => error.message) };
}

it("the secret is sent to a member of the token's CA", async () => {
  const { text, seen, outcome } = await requestCaFrom(await issueMemberCertificate(ca));
  expect({ seen, outcome }).toEqual({ seen: [`Bearer ${text}`], outcome: ca });
});

it('the secret is not sent to a server of another CA, even if it shows the right one', async () => {
  const foreign = await issueMemberCertificate(createClusterCa());
  const [leaf] = foreign.certificate.split(/(?=-----BEGIN)/);
  for (const certificate of [foreign.certificate, leaf + ca.certificate])
    expect(await requestCaFrom({ ...foreign, certificate })).toMatchObject({
      seen: [],
      outcome: expect.stringContaining("does not have the token's CA"),
    });
});

it("the secret is not sent to a server with a kubelet's certificate from the same CA", async () => {
  expect(await requestCaFrom(issueNonMembers(ca).kubeletServing)).toMatchObject({
    seen: [],
    outcome: expect.stringContaining("is not a member's"),
  });
});
