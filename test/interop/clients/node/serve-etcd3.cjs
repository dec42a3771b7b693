// Serves HTTP, and puts a key through etcd3 for each request. REMEDY=1 adds what the guide recommends.
const { createServer } = require('node:http');
const { Etcd3 } = require('etcd3');

// The client repeats a call that has missed its deadline, on the next member.
const remedy = { defaultCallOptions: ({ isStream }) => (isStream ? {} : { deadline: Date.now() + 300 }) };
const client = new Etcd3({
  hosts: process.env.CLUSTERCTL_ENDPOINTS.split(','),
  ...(process.env.REMEDY === '1' && remedy),
});

createServer(async (_, response) => {
  try {
    await client.put('node').value('here');
    response.end();
  } catch (error) {
    response.writeHead(503).end(error.message);
  }
}).listen(process.env.PORT, '127.0.0.1');
