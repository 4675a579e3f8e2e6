-- Lets HAProxy answer with a file as it is now, and with the time: its own way to return one reads it at the start alone.
core.register_service("host-metrics", "http", function(applet)
  local file = io.open("/tmp/host.prom")
  local text = file and file:read("a") or ""
  if file then
    file:close()
    text = text .. "# HELP hapostgres_host_time_seconds Current Unix time on the host.\n# TYPE hapostgres_host_time_seconds gauge\n"
      .. "hapostgres_host_time_seconds " .. os.time() .. "\n"
  end
  applet:set_status(file and 200 or 503)
  applet:add_header("content-type", "text/plain")
  applet:add_header("content-length", #text)
  applet:start_response()
  applet:send(text)
end)
