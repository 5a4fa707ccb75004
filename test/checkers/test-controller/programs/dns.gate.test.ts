import { answerQuery } from '../../../../checkers/test-controller/programs/dns.ts';

const records = { 'db.local': ['10.0.0.7'] };
const question = (type) => `024442056c6f63616c00${type}0001`;
const query = (type) => Buffer.from(`abcd01000001000000000000${question(type)}`, 'hex');

it('answerQuery answers an A query whatever the case of its name', () => {
  expect(answerQuery(query('0001'), records).toString('hex')).toBe(
    `abcd85800001000100000000${question('0001')}c00c000100010000000000040a000007`,
  );
});

it('answerQuery tells a name without an IPv6 address from an unknown name', () => {
  expect(answerQuery(query('001c'), records).toString('hex')).toBe(
    `abcd85800001000000000000${question('001c')}`,
  );
  expect(answerQuery(query('001c'), {}).toString('hex')).toBe(
    `abcd85830001000000000000${question('001c')}`,
  );
});

it('answerQuery ignores a query that is cut off', () => {
  const whole = query('0001');
  for (let length = 0; length < whole.length; length++)
    expect(answerQuery(whole.subarray(0, length), records)).toBeUndefined();
});
