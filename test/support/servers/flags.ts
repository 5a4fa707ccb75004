/**
 * Disables the root CA publisher, so that a namespace has only the ConfigMaps that a test creates.
 */
export const ownMapsOnly = '--controllers=*,-root-ca-certificate-publisher-controller';
