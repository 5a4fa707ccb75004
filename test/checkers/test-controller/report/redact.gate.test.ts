import { KnownSecrets } from '../../../../checkers/repository/secrets/known-secrets.ts';
import { shortenValues } from '../../../../checkers/test-controller/compare/shown-values.ts';
import { redactReport } from '../../../../checkers/test-controller/report/redact.ts';

const password = 'correct-horse-battery';
const label = '[Secret db/password]';

function redacted(report, stringData: object = { password }) {
  const secrets = new KnownSecrets();
  secrets.addObjects([{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData }]);
  return redactReport(report, secrets);
}

it('redactReport hides a value in a warning and in a diagnosis', () => {
  const reportWith = (text) => ({
    warnings: [{ message: `it exited (${text})`, lastError: text }],
    diagnosis: { details: [`400 invalid value ${text}`], log: [`login with ${text}`] },
  });
  expect(redacted(reportWith(password))).toEqual(reportWith(label));
});

it('redactReport hides a private key that spans lines of a log', () => {
  const log = [
    'key:',
    '-----BEGIN PRIVATE KEY-----',
    'MIIEvQIBADAN',
    '-----END PRIVATE KEY-----',
    'done',
  ];
  expect(redacted({ log })).toEqual({ log: ['key:', '[redacted]', 'done'] });
});

it('redactReport hides a value of which a difference shows only the end', () => {
  const url = (database) => `postgres://${'u'.repeat(40)}:${password}@db:5432/${database}`;
  const { actual } = shortenValues(url('a'), url('b'));
  expect(actual).toBe('…rse-battery@db:5432/a');
  expect(redacted({ differences: [actual] })).toEqual({ differences: [`…${label}@db:5432/a`] });
});

it('redactReport keeps results, IDs and commands that have the value of a Secret', () => {
  const report = {
    result: 'failed',
    runs: [{ id: '1/restart', replay: 'frontdesk test-controller --replay 1/restart' }],
    warnings: [{ type: 'drift', runs: ['1/restart'] }],
  };
  expect(redacted(report, { a: 'failed', b: 'restart', c: 'drift' })).toEqual(report);
});
