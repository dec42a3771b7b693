/** The clients for Node, which a test bundles for a user who cannot read node_modules. */
import { Redis } from 'ioredis';
import mysql from 'mysql2';
import pg from 'pg';
import postgres from 'postgres';

export { mysql, pg, postgres, Redis };
