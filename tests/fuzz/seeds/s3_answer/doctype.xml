<!DOCTYPE Error [<!ENTITY a "Quota"><!ENTITY b "&a;Exceeded">]><Error><Code>&b;</Code></Error>
