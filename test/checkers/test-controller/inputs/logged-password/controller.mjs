// Logs a connection string that holds the Secret's password, as many database drivers do in an error.
// Planted bug: after a crash between its two writes, it never creates the second ConfigMap.
import fs from 'node:fs';
import https from 'node:https';
const config = fs.readFileSync(process.env.KUBECONFIG, 'utf8');
const get = (key) => config.match(new RegExp(`${key}: "?([^"\\s]+)`))[1];
const pem = (key) => Buffer.from(get(`${key}-data`), 'base64');
const tls = {
  ca: pem('certificate-authority'),
  cert: pem('client-certificate'),
  key: pem('client-key'),
};
const api = (method, path, body) =>
  new Promise((done, fail) => {
    const headers = { 'content-type': 'application/json' };
    https
      .request(
        `${get('server')}/api/v1/namespaces/default/${path}`,
        { ...tls, method, headers },
        async (r) => {
          let text = '';
          for await (const chunk of r) text += chunk;
          done({ code: r.statusCode, body: JSON.parse(text) });
        },
      )
      .on('error', fail)
      .end(body && JSON.stringify(body));
  });
for (let handled; ; await new Promise((done) => setTimeout(done, 200))) {
  const { code, body: secret } = await api('GET', 'secrets/db');
  if (code !== 200 || handled === secret.metadata.uid) continue;
  handled = secret.metadata.uid;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'db', uid: handled }];
  const create = (name) => api('POST', 'configmaps', { metadata: { name, ownerReferences } });
  if ((await create('first')).code === 201) await create('second');
  else
    console.error(`error: cannot set up postgres://app:${atob(secret.data.password)}@db:5432/app`);
}
