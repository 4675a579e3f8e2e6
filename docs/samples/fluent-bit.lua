-- /etc/fluent-bit/orders.lua
local cluster = "orders"
local containers = {}

local function read(path)
  local file = assert(io.open(path))
  local text = file:read("*a")
  file:close()
  return text
end

-- Returns false for containers outside this cluster.
local function read_labels(id)
  local about = read("/var/lib/docker/containers/" .. id .. "/config.v2.json")
  if not about:find('"com.docker.stack.namespace":"' .. cluster .. '"', 1, true) then return false end
  local service = about:match('"com%.docker%.swarm%.service%.name":"' .. cluster:gsub("%-", "%%-") .. '_([^"]+)"')
  -- Replicated tasks have a slot number, global tasks a node ID.
  local numbered = about:match('"com%.docker%.swarm%.task%.name":"[^".]+%.%d+%.')
  return { service = service, member = numbered and service or service .. "-" .. read("/etc/hostname"):match("%S+") }
end

function describe(tag, time, record)
  local id = tag:match("%x+$")
  if containers[id] == nil then
    local ok, about = pcall(read_labels, id)
    if not ok then io.stderr:write("dropped a line from ", id, ": ", about, "\n") return -1 end
    containers[id] = about
  end
  local found = containers[id]
  if not found then return -1 end
  local severity = record.error and "error" or record.warning and "warning" or record.info and "info"
  if not severity then severity = found.service == "haproxy" and "info" or "unknown" end
  return 2, time, { log = (record.log:gsub("\n$", "")), cluster = cluster, service = found.service, member = found.member, severity = severity }
end
