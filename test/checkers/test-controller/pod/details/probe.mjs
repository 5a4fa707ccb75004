// Prints what the container of deploy.yaml sees, as JSON.
import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';

const modeOf = (path) => (fs.statSync(path).mode & 0o777).toString(8);

function describeCertificate(directory) {
  const { publicKey, ca, keyUsage } = new X509Certificate(fs.readFileSync(`${directory}/tls.crt`));
  return { keyType: publicKey.asymmetricKeyType, isCa: ca, usages: keyUsage };
}

function tryToWrite(path) {
  try {
    fs.writeFileSync(path, '');
    return 'written';
  } catch ({ code }) {
    return code;
  }
}

const { SIDE_MEM, EPH, DB_SERVICE_HOST, DB_PORT_5432_TCP_PORT } = process.env;
console.log(
  JSON.stringify({
    args: process.argv.slice(2),
    env: { SIDE_MEM, EPH, DB_SERVICE_HOST, DB_PORT_5432_TCP_PORT },
    modes: ['/scripts/hook.sh', '/ssh/id', '/client/tls.key'].map(modeOf),
    subPathExpr: fs.readFileSync('/etc/op/app.conf', 'utf8'),
    writes: ['/ssh/file', '/scripts/file', '/data/file'].map(tryToWrite),
    sharedVolume: fs.readdirSync('/data2'),
    certificates: ['/client', '/ca', '/serving'].map(describeCertificate),
  }),
);
