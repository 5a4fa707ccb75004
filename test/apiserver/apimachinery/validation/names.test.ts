// Tests that name, key and IP validation matches apimachinery, including its messages.
import {
  cidrContains,
  cidrRange,
  formatIp,
  validateCidr,
  validateIp,
  parseCidr,
  parseIp,
} from '../../../../apiserver/apimachinery/ip.ts';
import {
  checkName,
  validateConfigMapKey,
  validateDns1035Label,
  validateDns1123Label,
  validateDns1123Subdomain,
  validateEnvVarName,
  validateHttpPath,
  validateLabelValue,
  validatePathSegment,
  validatePortName,
  validateQualifiedName,
  validateWildcardDns1123Subdomain,
} from '../../../../apiserver/apimachinery/validation/names.ts';

describe('names', () => {
  it('reports the upstream message for an invalid subdomain', () => {
    expect(validateDns1123Subdomain('POD-B')).toEqual([
      "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')",
    ]);
  });

  it('includes both examples in the message for an invalid label', () => {
    expect(validateDns1123Label('A')[0]).toContain("(e.g. 'my-name',  or '123-abc', regex used");
    expect(validateDns1123Label('a'.repeat(64))).toEqual(['must be no more than 63 characters']);
    expect(validateDns1035Label('1a')).toHaveLength(1);
  });

  it('reports that a label must not contain dots if it is a valid subdomain', () => {
    expect(validateDns1123Label('my.team')).toEqual(['must not contain dots']);
    expect(validateDns1123Label(`a.${'a'.repeat(62)}`)).toEqual([
      'must be no more than 63 characters',
      'must not contain dots',
    ]);
    expect(validateDns1123Label('My.team')[0]).toContain('a lowercase RFC 1123 label must');
  });

  it.each([
    ['a', true],
    ['example.com/a.B_c-1', true],
    ['', false],
    ['a/', false],
    ['/a', false],
    ['a/b/c', false],
    ['-a', false],
    ['EXAMPLE.com/a', false],
    [`a/${'b'.repeat(64)}`, false],
  ])('checks whether %p is a qualified name', (text, isValid) => {
    expect(validateQualifiedName(text).length === 0).toBe(isValid);
  });

  it('checks the other kinds of names', () => {
    expect(validateLabelValue('')).toEqual([]);
    expect(validateLabelValue('a b')).toHaveLength(1);
    expect(validateLabelValue('a'.repeat(64))).toEqual(['must be no more than 63 bytes']);
    expect(validateQualifiedName('a'.repeat(64))).toEqual([
      'name part must be no more than 63 bytes',
    ]);
    expect(validatePathSegment('..')).toEqual(["may not be '..'"]);
    expect(validatePathSegment('a/b%')).toEqual(["may not contain '/'", "may not contain '%'"]);
    expect(validatePortName('http')).toEqual([]);
    expect(validatePortName('80')).toEqual(['must contain at least one letter (a-z)']);
    expect(validatePortName('a--b')).toEqual(['must not contain consecutive hyphens']);
    expect(validatePortName('a-name-of-16-cha')).toEqual(['must be no more than 15 characters']);
    expect(validateConfigMapKey('..a')).toEqual(["must not start with '..'"]);
    expect(validateConfigMapKey('')).toHaveLength(1);
    expect(validateEnvVarName('A B')).toEqual([]);
    expect(validateEnvVarName('A=B')).toHaveLength(1);
    expect(validateWildcardDns1123Subdomain('*.a.b')).toEqual([]);
    expect(validateHttpPath('a')).toEqual(['must be an absolute path']);
    expect(validateHttpPath('/a//b/..')).toEqual([
      "must not contain '//'",
      "cannot end with '/..'",
    ]);
  });

  it('lets a generateName end in a dash', () => {
    expect(checkName('web-', 'dns-subdomain', true)).toEqual([]);
    expect(checkName('web-', 'dns-subdomain')).toHaveLength(1);
    expect(checkName('Web-', 'dns-label', true)).toHaveLength(1);
  });
});

describe('addresses', () => {
  it.each([
    ['10.0.0.1', '10.0.0.1'],
    ['2001:DB8:0:0:1:0:0:1', '2001:db8::1:0:0:1'],
    ['::', '::'],
    ['::1', '::1'],
    ['1::', '1::'],
    ['::ffff:1.2.3.4', '::ffff:102:304'],
  ])('reads %s and prints %s', (text, canonical) => {
    expect(formatIp(parseIp(text)!)).toBe(canonical);
  });

  it.each(['', '1.2.3', '1.2.3.256', '1::2::3', '1:2:3', 'g::', '1:2:3:4:5:6:7:8:9', ':::'])(
    'rejects %p',
    (text) => {
      expect(parseIp(text)).toBeUndefined();
      expect(validateIp(text)).toEqual([
        'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
      ]);
    },
  );

  it('rejects ambiguous notations', () => {
    expect(validateIp('01.2.3.4')).toEqual(['must not have leading 0s']);
    expect(validateIp('::ffff:1.2.3.4')).toEqual(['must not be an IPv4-mapped IPv6 address']);
  });

  it('checks CIDR membership, range and syntax', () => {
    const cidr = parseCidr('10.96.0.0/12')!;
    expect(cidrContains(cidr, parseIp('10.111.255.255')!)).toBe(true);
    expect(cidrContains(cidr, parseIp('10.112.0.0')!)).toBe(false);
    expect(cidrContains(cidr, parseIp('::1')!)).toBe(false);
    expect(cidrRange(cidr).last - cidrRange(cidr).first).toBe(2n ** 20n - 1n);
    expect(validateCidr('10.0.0.0/33')).toHaveLength(1);
    expect(validateCidr('10.0.0.0')).toHaveLength(1);
    expect(validateCidr('010.0.0.0/8')).toEqual([
      'must not have leading 0s in IP or prefix length',
    ]);
    expect(validateCidr('::ffff:10.0.0.0/104')).toEqual([
      'must not have an IPv4-mapped IPv6 address',
    ]);
  });
});
