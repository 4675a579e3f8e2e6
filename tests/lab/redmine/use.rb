# Installs Redmine in an empty database. Then creates an issue through the REST API, and checks the pages that show all issues.
unless ActiveRecord::Base.connection.table_exists?(:issues)
  system({ 'REDMINE_LANG' => 'en', 'VERBOSE' => 'false' }, 'bin/rails db:migrate && bin/rails redmine:load_default_data', exception: true)
  exec 'bin/rails', 'runner', __FILE__
end
Setting.rest_api_enabled = '1'
Setting.notified_events = []
User.where(login: 'admin').update_all(must_change_passwd: false)
Project.find_or_create_by!(identifier: 'shop', name: 'Shop')

client = ActionDispatch::Integration::Session.new(Rails.application)
login = { 'Authorization' => ActionController::HttpAuthentication::Basic.encode_credentials('admin', 'admin') }
issue = { project_id: 'shop', subject: "Größe #{Issue.count + 1}" }
raise client.response.body unless client.post('/issues.json', params: { issue: issue }, headers: login, as: :json) == 201

subjects = Issue.order(:id).pluck(:subject).map { |subject| subject.delete_prefix('Gr') }
['/issues', '/activity', '/search?q=Gr'].each do |page|
  raise "#{page}: #{client.status}" unless client.get(page) == 200 && subjects.all? { |subject| client.response.body.include?(subject) }
end
puts "issues: #{subjects.map { |subject| subject.split.last }.join(',')}"
