// Stands in for a message broker. It has only the part of the admin API that the operator uses.
import { createServer } from 'node:http';

const topics = new Set();

createServer(({ method, url }, response) => {
  if (method === 'POST') {
    const topic = url.replace('/topics/', '');
    response.statusCode = topics.has(topic) ? 409 : 201;
    topics.add(topic);
    console.log(`${method} ${url}: ${response.statusCode}`);
  }
  response.end(JSON.stringify([...topics]));
}).listen(process.env.ADMIN_PORT);
