# Loads the commit module into every session. The image provides this setting, so no image is asked to load a module that it lacks.
# The member's rendered configuration is read after this file and can override it.
postgresql:
  parameters:
    local_preload_libraries: hapostgres_commit
