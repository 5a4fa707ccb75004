// The differences that remain in authentication, in the format of known-differences.ts. Each is also
// in docs/reference/compatibility.md or differences.md.
const weRefuse = { when: /^code 201/, real: /^(code 201|user )/, ours: /^code 401/ };
const weAccept = { when: /^code 401/, real: /^code 401/, ours: /^(code 201|user )/ };
const certificatesWith = (...patterns) =>
  new RegExp(
    `^authentication by certificates${patterns.map(({ source }) => `(?=.*(${source}))`).join('')}`,
  );

const rejectedByOpenSsl =
  /"leaf":[^\]]*(keyEncipherment|ertSign)|anyPurpose|otherKeyId|twin|trusted leaf/;

export const authenticationDifferences = [
  // A certificate without a common name is not anonymous.
  { input: certificatesWith(/"subject":"O=dev"/), real: /^code 403/, ours: /^code 401/ },
  // Node.js shows only the presented CAs that OpenSSL takes for issuers.
  { input: certificatesWith(/presented twins|"leaf":[^\]]*otherKeyId/), ...weRefuse },
  // Only OpenSSL evaluates constraints on names.
  {
    input: certificatesWith(/permittedName|forbiddenName|explicitPolicy/, rejectedByOpenSsl),
    ...weRefuse,
  },
  // Netscape's certificate type can limit a certificate to servers.
  { input: certificatesWith(/"leaf":[^\]]*netscapeServer/), ...weRefuse },
  // OpenSSL ignores policy constraints, and lets a root with keyCertSign lack the CA flag.
  {
    input: certificatesWith(
      /"(leaf|middle)":[^\]]*explicitPolicy|"root":[^\]]*(onlyCertSign|noConstraints","certSign|certSign","noConstraints)/,
      /: (?!.*"leaf":\["keyEncipherment"(,"explicitPolicy")?\])/,
    ),
    ...weAccept,
  },
];
