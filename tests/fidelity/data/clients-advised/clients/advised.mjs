// Node.js clients, each configured as `sengu check` recommends; see advised.py
import { readFileSync } from "node:fs";
import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient } from "@prisma/client";
import Redis from "ioredis";
import Redis5 from "ioredis-5";
import knex from "knex";
import mysql from "mysql2/promise";
import pg from "pg";
import postgres from "postgres";
import { createClient } from "redis";
import { createClient as createClient4 } from "redis-4";
import { Sequelize } from "sequelize";
import { DataSource } from "typeorm";
import version from "./version.cjs";

const ADVICE = JSON.parse(readFileSync(process.env.ADVICE));
const INSERT = "insert into writes default values";
const INSERT_MYSQL = "insert into writes () values ()";
// an unresponsive server, a read-only one, and the primary; or the address that moves
const place = (key) => (key.endsWith("_hosts") ? "10.99.0.3,10.99.0.2,10.99.0.1" : "10.99.0.9");
const isOption = (text) => /^\w+=/.test(text);
const url = (key) => `postgresql://${key}@${place(key)}/postgres?${ADVICE[key].filter(isOption).join("&")}`;
const code = (key) => ADVICE[key].filter((text) => !isOption(text) && !text.startsWith("net.")).join(", "); // kernel options are set separately
const advised = (key) => eval(`({ ${code(key)} })`);

const ioredis = (Redis) => (key) => {
  const redis = new Redis({ host: "10.99.0.9", username: key, password: "x", ...advised(key) });
  redis.on("error", () => {});
  return () => redis.set(key, "value");
};
const nodeRedis = (createClient) => async (key) => {
  const client = createClient({ url: `redis://${key}:x@10.99.0.9`, ...advised(key) });
  client.on("error", () => {});
  await client.connect();
  return () => client.set(key, "value");
};

const ALL = {
  c_pg: ["pg", (key) => {
    const pool = new pg.Pool({ connectionString: url(key) });
    pool.on("error", () => {}); // required by the library's README
    return () => pool.query(INSERT);
  }],
  c_postgres_js: ["postgres", (key) => {
    const sql = postgres(url(key), advised(key));
    return () => sql`insert into writes default values`;
  }],
  c_sequelize: ["sequelize", (key) => {
    const opened = new Sequelize(url(key), { logging: false, ...advised(key) });
    return () => opened.query(INSERT);
  }],
  c_knex: ["knex", (key) => {
    const opened = knex({ client: "pg", connection: url(key) });
    return () => eval(`opened.raw(INSERT)${code(key)}`);
  }],
  c_typeorm: ["typeorm", async (key) => {
    const opened = await new DataSource({ type: "postgres", url: url(key), ...advised(key) }).initialize();
    return () => opened.query(INSERT);
  }],
  c_prisma: ["@prisma/client", (key) => {
    const opened = new PrismaClient({ adapter: new PrismaPg({ connectionString: url(key), ...advised(key) }) });
    return () => opened.writes.create({ data: { client: key } });
  }],
  m_mysql2: ["mysql2", (key) => {
    const pool = mysql.createPool({ host: "10.99.0.9", user: key, database: "lab", ...advised(key) });
    return () => pool.query(INSERT_MYSQL);
  }],
  m_sequelize: ["sequelize", (key) => {
    const opened = new Sequelize(`mysql://${key}@10.99.0.9/lab`, { logging: false, ...advised(key) });
    return () => opened.query(INSERT_MYSQL);
  }],
  m_knex: ["knex", (key) => {
    const opened = knex({ client: "mysql2", connection: { host: "10.99.0.9", user: key, database: "lab" } });
    return () => opened.raw(INSERT_MYSQL);
  }],
  m_typeorm: ["typeorm", async (key) => {
    const opened = await new DataSource({ type: "mysql", url: `mysql://${key}@10.99.0.9/lab`, ...advised(key) }).initialize();
    return () => opened.query(INSERT_MYSQL);
  }],
  r_ioredis: ["ioredis", ioredis(Redis)],
  r_ioredis_5: ["ioredis-5", ioredis(Redis5)],
  r_node_redis: ["redis", nodeRedis(createClient)],
  r_node_redis_4: ["redis-4", nodeRedis(createClient4)],
};

export const CLIENTS = Object.fromEntries(
  Object.keys(ADVICE)
    .map((key) => [key, ALL[key.replace("_hosts", "")]])
    .filter(([, made]) => made)
    .map(([key, [name, open]]) => [key, [version(name), ADVICE[key].join(" + "), open]]),
);
