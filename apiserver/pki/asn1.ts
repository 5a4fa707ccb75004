// Loads the ASN.1 packages on first use, because few servers see a CSR or a CRL and loading them
// would slow every start. Loading is synchronous, because validators and TLS checks cannot wait.
import { createRequire, Module } from 'node:module';
import type * as Csr from '@peculiar/asn1-csr';
import type * as Schema from '@peculiar/asn1-schema';
import type * as X509 from '@peculiar/asn1-x509';
import type * as Asn1js from 'asn1js';

interface Packages {
  '@peculiar/asn1-csr': typeof Csr;
  '@peculiar/asn1-schema': typeof Schema;
  '@peculiar/asn1-x509': typeof X509;
  asn1js: typeof Asn1js;
}

export function loadAsn1<Name extends keyof Packages>(name: Name): Packages[Name] {
  const path = createRequire(import.meta.url).resolve(name);
  // These packages are only ES modules, which the require() of Jest rejects. Module#require uses
  // the loader of Node.js, even in Jest.
  // Safe because `Packages` maps each name to that package's own declarations.
  return new Module(path).require(path) as Packages[Name];
}
