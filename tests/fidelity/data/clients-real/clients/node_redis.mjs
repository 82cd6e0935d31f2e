// needs redis@6.4.0
import { createClient } from "redis";
import version from "./version.cjs";

const open = (socket) => async (key) => {
  const client = createClient({ url: `redis://${key}:x@10.99.0.9`, socket });
  client.on("error", () => {}); // required by the library's README
  await client.connect();
  return () => client.set(key, "value");
};

export const CLIENTS = {
  r_node_redis: [version("redis"), "default", open({})],
  r_node_redis_timeout: [version("redis"), "socketTimeout=5000", open({ socketTimeout: 5000 })],
};
