// How a part of the server reports the certificates that it has loaded to the expiration metric.
export type Pem = string | Uint8Array;

/** Returns the certificate and the CA bundle that each kind of connection uses now, by its name. */
export type CertificateSource = () => Readonly<Record<string, CertificatesInUse>>;

export interface CertificatesInUse {
  readonly certificate?: Pem | undefined;
  readonly ca?: Pem | undefined;
}
