import { insist } from './client.mjs';

await insist('STREAM.CREATE.ORDERS', { name: 'ORDERS', subjects: ['orders.*'], num_replicas: 3 });
