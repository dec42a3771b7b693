/** The clients for Node, which a test bundles for a user who cannot read node_modules. */
import { Redis } from 'ioredis';
import pg from 'pg';
import postgres from 'postgres';

export { pg, postgres, Redis };
