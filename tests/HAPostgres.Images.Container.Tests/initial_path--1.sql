-- Like postgis_tiger_geocoder, this extension finds another one through the initial search_path of the session.
SELECT set_config('search_path', reset_val, true) FROM pg_settings WHERE name = 'search_path';
SELECT unaccent('ü');
